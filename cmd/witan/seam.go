//go:build !torture

package main

import (
	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
)

// seam is the fault-injection interface of the torture suite (seam_torture.go). In a release build
// it does nothing (docs/internals/design.md §9).
type seam struct{}

func openSeam() (*seam, error)                        { return nil, nil }
func (*seam) cluster(c cluster.Config) cluster.Config { return c }
func (*seam) api(c httpapi.Config) httpapi.Config     { return c }
func (*seam) serve(*cluster.Node)                     {}
func (*seam) close()                                  {}
