package cluster

import (
	"cmp"
	"fmt"

	"kith.example/storage"
)

// Nodes replicate rows, so all must have the same storage format and protocol. A client reads ownFormat from
// the server's certificate, and sends nothing if it differs.

// protocolVersion increases when nodes of two versions would misread each other's messages.
const protocolVersion = 3

var ownFormat = fmt.Sprintf("%d.%d", storage.FormatVersion, protocolVersion)

// checkFormat rejects a data directory with a different storage format before anything in it is
// overwritten. It also checks the Raft log, because a node that is still fetching a snapshot has no store.
func (f Folders) checkFormat() error {
	return cmp.Or(storage.CheckFormat(f.Store), storage.CheckFormat(f.Log()))
}
