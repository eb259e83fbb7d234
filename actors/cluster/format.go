package cluster

import (
	"cmp"
	"fmt"

	"kith/storage"
)

// Nodes replicate rows, so all must have the same storage format and protocol. Each side checks the other:
// the client reads the format from the server's certificate before it sends anything, and the
// server reads it from a header, because a node with an invitation has no certificate yet.
const formatField = "Kith-Format"

// protocolVersion increases when nodes of two versions would misread each other's messages.
const protocolVersion = 2

var ownFormat = fmt.Sprintf("%d.%d", storage.FormatVersion, protocolVersion)

// checkFormat rejects a data directory with a different storage format before anything in it is
// overwritten. It also checks the Raft log, because a node that is still fetching a snapshot has no store.
func (f Folders) checkFormat() error {
	return cmp.Or(storage.CheckFormat(f.Store), storage.CheckFormat(f.Log()))
}
