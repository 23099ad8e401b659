// Package systemd implements a service's side of systemd: readiness notification, the watchdog, and
// priorities of log lines in the journal. Outside of systemd it has no effect.
package systemd
