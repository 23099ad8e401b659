package flatapi

// Watches follows changes of keys.
type Watches interface{}
