// RFC 5280 asks for tolerance of negative serial numbers, and older CAs have them.
//go:debug x509negativeserial=1

package main
