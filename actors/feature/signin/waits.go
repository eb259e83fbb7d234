package signin

import (
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// A device that waits has proved a credential. One that signs it out need not have, and may be a stolen phone.
// So a wait goes on while its device is signed out, and only begins again after a trusted device has proved one, too.

// maxWaits bounds the waits that go on like that.
const maxWaits = 16

var waits = entity.TableBy[pb.BegunWaitKey]()

// beginWait returns when the wait of the caller's device ends, in Unix milliseconds. That may be in the past.
func beginWait(tx *entity.Tx) int64 {
	mine, end, kept := pb.BegunWaitKey(thisDevice(tx)), tx.Now().Add(probation.Of(tx)), 0
	for key, w := range waits.Scan(tx, nil) {
		if kept++; key == mine && tx.Now().UnixMilli() < w.KeptUntil {
			return min(w.EndsAt, end.UnixMilli())
		}
	}
	if kept < maxWaits {
		waits.Put(tx, mine, &pb.BegunWait{EndsAt: end.UnixMilli(), KeptUntil: end.Add(user.LongestWait).UnixMilli()})
	}
	return end.UnixMilli()
}

func forgetWaits(tx *entity.Tx) {
	for key := range waits.Scan(tx, nil) {
		waits.Delete(tx, key)
	}
}
