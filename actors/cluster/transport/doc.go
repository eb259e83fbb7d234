// Package transport connects the processes of a cluster: gRPC with mutual TLS and pinned keys, the limits on inbound
// connections, and the queues and byte streams that the other cluster packages send through.
package transport
