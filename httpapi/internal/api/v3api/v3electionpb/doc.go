// Package v3electionpb has the messages of the Election service. etcd has them only in its server module.
package v3electionpb
