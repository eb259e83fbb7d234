package transport

import (
	"fmt"

	"kith.example/storage"
)

// Nodes replicate rows, so all must have the same storage format and protocol. A client reads ownFormat from
// the server's certificate, and sends nothing if it differs.

// protocolVersion increases when nodes of two versions would misread each other's messages.
const protocolVersion = 3

var ownFormat = fmt.Sprintf("%d.%d", storage.FormatVersion, protocolVersion)
