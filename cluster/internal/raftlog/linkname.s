// The compiler accepts a function without a body, such as newLogDB, only in a package that has an
// assembly file.
