// Package membership defines who belongs to a cluster: the stored State of a replica set, the invitations that admit
// nodes and gateways, and a process's Settings. It sends nothing. The leader changes a State by proposing a new one.
package membership
