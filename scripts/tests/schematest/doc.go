// Package schematest runs Schemathesis, a fuzzer that derives requests from the OpenAPI document, against a disposable
// cluster. Run it with "make schemathesis".
//
// Schemathesis only generates the requests. Its own checks would accept any status, because most operations have a
// default response. So the requests pass through a proxy, which checks each exchange with openapitest.
// Schemathesis therefore reports every case as "skipped". The run fails on a 500, a hang or an undescribed response,
// and if it has tested too little. operations_test.go names the operations that are left out, and etcd's own 500s.
//
// The fuzzer invents URLs and host names, which the server might contact. The test therefore refuses to run unless its
// network namespace has nothing but loopback.
package schematest
