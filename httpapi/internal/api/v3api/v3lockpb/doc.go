// Package v3lockpb has the messages of the Lock service. etcd has them only in its server module.
package v3lockpb
