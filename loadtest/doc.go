// Package loadtest implements `kith load`. It simulates thousands of users over real sockets,
// measures the server's cost per message, and verifies that every message arrives.
//
// By default a load is a closed loop: each sender has a fixed number of messages in flight. A message
// is complete when it is acknowledged and every other member has received it, so a slow server gets
// fewer requests. With a rate, a load is an open loop (schedule.go). Latency then counts from the
// time a message was due, which avoids coordinated omission.
//
// The clients share the machine with the server, so they all run on one event loop, without locks.
// Only simulated phones (phone.go) have their own goroutines, because they use the Go SDK's transport.
// If a load needs more sockets than one process may open, a leader (distributed.go, sockets.go)
// directs several workers (worker.go).
//
// This package has the message and connection loads, and the types that all loads share: Plan,
// Server and Report. Its subpackages are:
//
//	command                    the command line of kith-load, which `kith load` runs
//	simclient, oracle          simulated clients, and the check of their messages
//	coordinator                the protocol between leader and workers
//	echo                       a minimal server, as a lower bound of the cost
//	features                   loads for files, push notifications, assistants, bots and calls
//	operations                 the cost of each method at two sizes
//	inprocess                  loads without sockets
//	scenarios, slo, exit       scenario files, objectives and exit codes
//	result, htmlreport, plot   output formats
//	machine                    the machine's description and CPU usage
//	faults                     fault injection for a cluster
package loadtest
