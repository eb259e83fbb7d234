// Package loadtest is the load tool, `kith load`. It simulates thousands of users over
// real sockets, measures what a message costs the server, and proves that every message
// arrived.
//
// The load is a closed loop. Each sender has a fixed number of messages in flight. It
// may send the next one when it has the acknowledgement and every other member has
// received the message. So only delivered messages count, and a slow server gets fewer
// requests. With a rate it is an open loop (schedule.go): messages are due on a schedule,
// and their latency counts from then, so a stall is seen by all who would have waited.
//
// The clients share the machine with the server, so they must be cheap: all of them run
// on one event loop, with one goroutine, no locks, and frames that are encoded only
// once. Package talk simulates the users, package oracle checks their messages, and
// package echo measures the lower bound of the cost.
// For more sockets than one process may have, a leader (distributed.go, sockets.go) directs several workers (worker.go) through package team.
//
// This package has the loads of messages and connections, and what all loads share: a Plan, a Server, and a Report. Below it are
//
//	features                  the loads of files, notifications and assistants
//	inprocess                 the loads without sockets
//	scenarios, slo, exit      what people ask for, and how a run ends
//	result, page, plot        what they get
//	machine                   what the machine is, and who else uses it
//	faults                    the rig that breaks a cluster
//	town, replay, irc         the people whom visitors meet
package loadtest
