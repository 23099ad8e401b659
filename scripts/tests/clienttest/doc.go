// Package clienttest runs the same fault scenarios with the libraries for Python, JavaScript and Java, against real
// members. See README.md.
package clienttest
