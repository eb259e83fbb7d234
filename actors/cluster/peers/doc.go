// Package peers connects a node to the other nodes of its replica set. It keeps a Raft stream and a gossip stream to
// each, finds a node whose address has changed, and runs calls on a quorum.
package peers
