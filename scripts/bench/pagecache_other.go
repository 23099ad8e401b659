//go:build !linux

package main

func evictFromPageCache(string) error { return nil }
