// Package gossip defines what nodes and gateways tell each other outside the Raft log: heartbeats, and the presence
// of their users. None of it is durable.
package gossip
