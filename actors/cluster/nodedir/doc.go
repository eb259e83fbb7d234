// Package nodedir prepares a node's data directory before the node starts. It keeps the member's identity and Raft
// log, joins a cluster, fetches a snapshot, and recovers or restores a replica set.
package nodedir
