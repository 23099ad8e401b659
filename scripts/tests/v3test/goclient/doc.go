// Package goclient runs etcd's Go client and the packages that are built on it against witan processes.
package goclient
