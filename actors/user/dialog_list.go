package user

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// MaxListedDialogs limits a DialogList. Asking that many conversations takes about two seconds, and a query is
	// aborted after ten.
	MaxListedDialogs = 100_000

	// listedDialogBytes is the memory of an ID and a DialogRow.
	listedDialogBytes = 8 + 32
)

// A DialogList holds a user's dialogs, including those that the user has left. Queries share it, so it must not be
// modified.
type DialogList struct {
	IDs  []uint64    // conversation IDs in ascending order
	Rows []DialogRow // one for each ID

	After   uint64 // the list holds only greater IDs
	Skipped int    // the number of earlier dialogs, up to MaxListedDialogs
	End     uint64 // if MaxListedDialogs has cut off the list, its last ID; otherwise 0
}

// A DialogRow is the part of a pb.Dialog that filters, sorts and counts dialogs. It holds no text.
type DialogRow struct {
	JoinedAt   int64 // Unix milliseconds
	MutedUntil int64 // Unix milliseconds
	Revision   uint64
	Pinned     uint16
	Peer       PeerState
	side       uint8
	Left       bool
	Hidden     bool
	Archived   bool
	UnreadMark bool
}

// PeerState describes the other user of a dialog.
type PeerState uint8

// The values of PeerState. Only a direct conversation has a peer.
const (
	NoPeer PeerState = iota
	ExistingPeer
	ErasedPeer
)

// DialogRowOf returns the DialogRow of d.
func DialogRowOf(d *pb.Dialog) DialogRow {
	s := d.GetSettings()
	row := DialogRow{
		JoinedAt:   d.GetJoinedAt(),
		MutedUntil: s.GetMutedUntil(),
		Revision:   d.GetRevision(),
		Pinned:     uint16(s.GetPinned()),
		side:       uint8(d.GetSide()),
		Left:       d.GetLeft(),
		Hidden:     s.GetHidden(),
		Archived:   s.GetArchived(),
		UnreadMark: s.GetUnreadMark(),
	}
	switch d.GetPeer() {
	case "":
	case ErasedID:
		row.Peer = ErasedPeer
	default:
		row.Peer = ExistingPeer
	}
	return row
}

// Side returns the user's side of a direct conversation.
func (d *DialogRow) Side() pb.Side { return pb.Side(d.side) }

// Muted reports whether the dialog is muted at a time in Unix milliseconds.
func (d *DialogRow) Muted(now int64) bool { return d.MutedUntil > now }

// ListDialogs returns the caller's dialogs with a conversation ID greater than after. It does not count toward the
// query's limits. The node caches the first MaxListedDialogs, and reads them again only after one has changed.
func ListDialogs(v *entity.View, after uint64) DialogList {
	all := entity.DeriveFromDialogs(v, "dialogs", func(old DialogList, since uint64) (DialogList, int) {
		list := readDialogs(v, 0, old, since)
		return list, cap(list.Rows) * listedDialogBytes
	})
	if all.End != 0 && after >= all.End {
		rest := readDialogs(v, after, DialogList{}, 0)
		rest.Skipped = MaxListedDialogs
		return rest
	}
	first, found := slices.BinarySearch(all.IDs, after)
	if found {
		first++
	}
	return DialogList{IDs: all.IDs[first:], Rows: all.Rows[first:], After: after, Skipped: first, End: all.End}
}

// readDialogs scans the dialogs after an ID. It copies the rows that have not changed since a revision from old.
func readDialogs(v *entity.View, after uint64, old DialogList, since uint64) DialogList {
	if old.End != 0 { // Some unchanged rows are not in old.
		since = 0
	}
	list := DialogList{IDs: make([]uint64, 0, len(old.IDs)), Rows: make([]DialogRow, 0, len(old.IDs)), After: after}
	from := 0
	v.Unlimited(func() {
		for key, d := range Dialogs.ScanChanged(v, pb.DialogKey{Conversation: after}, since) {
			if len(list.IDs) == MaxListedDialogs {
				list.End = list.IDs[len(list.IDs)-1]
				return
			}
			list.IDs = append(list.IDs, key.Conversation)
			if d != nil {
				list.Rows = append(list.Rows, DialogRowOf(d))
				continue
			}
			for old.IDs[from] < key.Conversation {
				from++
			}
			list.Rows = append(list.Rows, old.Rows[from])
		}
	})
	return list
}
