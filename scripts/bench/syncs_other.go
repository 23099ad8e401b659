//go:build !linux

package main

import "errors"

func interceptSyncs() error { return errors.New("syncs can be intercepted only on Linux") }
