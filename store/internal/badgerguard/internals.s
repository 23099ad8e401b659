// The compiler accepts a function without a body, such as runCompactDef, only in a package that has
// an assembly file.
