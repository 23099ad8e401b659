// Package changetest has no code but tests. They restart each member of a small cluster at each step of a change of
// members, in simulated time, and demand that the change completes and the cluster serves.
//
// Without -all-steps only a few cases run. A single case is named like this:
//
//	go test ./cluster/internal/changetest -all-steps -run 'TestEveryStep/remove-follower/voters=2/m0/crash-before/step=5$'
package changetest
