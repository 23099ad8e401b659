// Package password hashes and verifies passwords for HTTP Basic authentication.
//
// Clients send the password with every request and bcrypt takes tens of
// milliseconds, so a [Checker] remembers results. It keeps digests under a random
// key of the process, never passwords. A digest covers the stored hash, so
// nothing that is remembered matches after a password was changed.
//
// A cache is also an oracle: a guess that is not accepted at once is wrong. So
// guesses are throttled, per user and address, before the cache is asked. Only a
// client whose previous request had the same, right password skips the throttle.
package password
