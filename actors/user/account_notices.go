package user

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// PushSettings is written by the push feature. Its language also applies to the server's own notices.
var PushSettings = entity.OneRow[pb.PushSettings]()

// ScheduleNotice sends the user a notice about their account at req.SendAt, or now if that has passed. It replaces a
// pending notice of the same case. The timer is anonymous, so the notice does not reveal who caused it.
func ScheduleNotice(tx *entity.Tx, req *pb.AccountNoticeRequest) {
	tx.TellAtAnonymous(noticeKey(req.CaseId), time.UnixMilli(max(req.SendAt, tx.Now().UnixMilli())), req)
}

// CancelNotice cancels the pending notice of a case.
func CancelNotice(tx *entity.Tx, caseID uint64) {
	tx.CancelTimer(noticeKey(caseID), &pb.AccountNoticeRequest{})
}

func noticeKey(caseID uint64) entity.Key { return entity.Key(nil).U64(caseID) }
