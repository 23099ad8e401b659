// Package s3 keeps files below a prefix of a bucket in Amazon S3 or a compatible store.
//
// A location is written s3://BUCKET/PATH?endpoint=URL&region=NAME&style=host. Credentials are
// never part of it, so it may be logged. They come from the AWS_* environment variables, the
// shared credentials file, or the role of the pod or machine.
package s3
