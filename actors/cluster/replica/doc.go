// Package replica carries a command through the Raft log of one replica set, exactly once and in order.
//
//	Router ─▶ Proposer ─▶ the leader's host ─▶ Entry ─▶ StateMachine ─▶ Publisher ─▶ Router
//
// Its caller supplies the Raft member and the goroutines, so the simulation runs the same code on one thread.
package replica
