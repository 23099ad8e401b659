package timefmt

// Header has the moment in a response to atTime. A server that ignores the parameter does not send it.
const Header = "X-Witan-Time"

// etcd's messages have no times, so witanctl asks in the gRPC metadata of a Range with CountOnly.
// The response's header has the answer under the same name, unless the server does not know the question.
const (
	RevisionAtKey = "witan-revision-at" // a time, answered with a revision
	TimeOfKey     = "witan-time-of"     // any text, answered with the time of the request's revision
)

// TooYoung begins the error for a time before the cluster's first state.
const TooYoung = "the cluster is only"
