package signin

import (
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// A device that waits has proved a credential. One that signs it out need not have, and may be a stolen phone.
// So a wait goes on while its device is signed out, and only begins again after a trusted device has proved the same
// credential or an older one. A younger one may be a thief's.

// maxWaits bounds the waits that go on like that.
const maxWaits = 16

var waits = entity.TableBy[pb.BegunWaitKey]()

// beginWait returns when the wait of the caller's device ends, in Unix milliseconds. That may be in the past.
func beginWait(tx *entity.Tx, rank uint32) int64 {
	mine, end, kept := pb.BegunWaitKey(thisDevice(tx)), tx.Now().Add(probation.Of(tx)), 0
	row := &pb.BegunWait{EndsAt: end.UnixMilli(), KeptUntil: end.Add(user.LongestWait).UnixMilli(), Rank: rank}
	for key, w := range waits.Scan(tx, nil) {
		switch {
		case key != mine:
			kept++
		case w.Rank != rank || tx.Now().UnixMilli() >= w.KeptUntil:
		case w.EndsAt == 0:
			row.Objected = true
		default:
			return min(w.EndsAt, row.EndsAt)
		}
	}
	if kept < maxWaits {
		waits.Put(tx, mine, row)
	}
	return row.EndsAt
}

// objectToWait makes a device that is called a stranger wait again. That needs no proof, so it works only once.
func objectToWait(tx *entity.Tx, key pb.BegunWaitKey) {
	if w, ok := waits.Get(tx, key); ok && !w.Objected {
		waits.Put(tx, key, &pb.BegunWait{KeptUntil: w.KeptUntil, Rank: w.Rank, Objected: true})
	}
}

// forgetWaits forgets those of the devices that came with a credential of a rank, or with a younger one.
func forgetWaits(tx *entity.Tx, rank uint32) {
	for key, w := range waits.Scan(tx, nil) {
		if w.Rank >= rank {
			waits.Delete(tx, key)
		}
	}
}
