package apierror

// PostponedError is what a transport of the Go client returns for a request that has had no effect, and that no other
// endpoint would accept now. The client reports it as a temporary failure.
type PostponedError struct{ Reason string }

func (e *PostponedError) Error() string { return e.Reason }
