package cluster

import (
	"cmp"
	"strconv"

	"kith/actors/entity"
	"kith/storage"
)

// Nodes replicate rows, so all must have the same storage format. Each side checks the other:
// the client reads the format from the server's certificate before it sends anything, and the
// server reads it from a header, because a node with an invitation has no certificate yet.
const formatField = "Kith-Format"

var (
	ownFormat      = strconv.Itoa(storage.FormatVersion)
	errWrongFormat = entity.Errorf(entity.Conflict, "the nodes have different storage formats; run the same version of kith on all of them")
)

// checkFormat refuses a folder of another storage format, before anything in it is replaced.
// It also checks the log, because a node that is still fetching a copy has no store.
func (f Folders) checkFormat() error {
	return cmp.Or(storage.CheckFormat(f.Store), storage.CheckFormat(f.own("log")))
}
