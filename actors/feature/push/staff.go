package push

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// onStaffAlerted queues a notification that says nothing about the case. All cases share one tag.
func onStaffAlerted(tx *entity.Tx, _ *pb.StaffAlerted) error {
	if silenced(tx, 0) {
		return nil
	}
	change(tx, devices(tx), func(d device) bool {
		tag := &pb.PushNotice{Post: accountPost, Alert: pb.PushNotice_STAFF}
		previous := d.find(tag).GetThrough()
		d.markPending(tx, d.with(tag, previous, previous+1), false)
		return true
	})
	return nil
}
