package push

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func onSanctionChanged[E proto.Message](tx *entity.Tx, _ E) error {
	alertUnlessSilenced(tx, pb.PushNotice_ACCOUNT_STATUS)
	return nil
}

func onCaseUpdated(tx *entity.Tx, e *pb.CaseUpdated) error {
	if e.Case.Unread {
		alertUnlessSilenced(tx, pb.PushNotice_CASE_UPDATE)
	}
	return nil
}

func onStaffAlerted(tx *entity.Tx, _ *pb.StaffAlerted) error {
	alertUnlessSilenced(tx, pb.PushNotice_STAFF)
	return nil
}

// alertUnlessSilenced pushes an alert to all of the user's devices, even while the account is suspended.
// Unlike a security alert, it respects the notification settings.
func alertUnlessSilenced(tx *entity.Tx, alert pb.PushNotice_SecurityAlert) {
	if silenced(tx, 0) {
		return
	}
	change(tx, devices(tx), func(d device) bool {
		d.queueAlert(tx, alert)
		return true
	})
}
