package servicemessages

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// maxNotices limits a user's stored security notices. Older ones remain in the chat.
const maxNotices = 20

var notices = entity.TableBy[pb.SecurityNoticeKey]()

func storeNotice(tx *entity.Tx, req *pb.StoreSecurityNoticeRequest) (*pb.ServiceMessageAck, error) {
	if all := user.LatestFirst(notices.Scan(tx, nil)); len(all) >= maxNotices {
		oldest := all[len(all)-1]
		reportEmail(tx, oldest, false)
		notices.Delete(tx, pb.SecurityNoticeKey{Id: oldest.Id})
	}
	notice := &pb.SecurityNotice{Id: req.Id, Text: req.Text, At: tx.Now().UnixMilli(), EmailPending: securityEmails.Of(tx) && user.Emails.Has(tx)}
	if req.Kind != pb.AccountNoticeRequest_KIND_UNSPECIFIED {
		notice.Id = uint64(notice.At)
		notice.Automatic = true // A time is far above the ID of any service message.
		for notices.Has(tx, pb.SecurityNoticeKey{Id: notice.Id}) {
			notice.Id++
		}
	}
	notices.Put(tx, pb.SecurityNoticeKey{Id: notice.Id}, notice)
	if notice.EmailPending {
		tx.Emit(&pb.SecurityEmailDue{Id: notice.Id})
	}
	return &pb.ServiceMessageAck{}, nil
}

func securityNotices(v *entity.View, _ *pb.SecurityNoticesRequest) (*pb.SecurityNoticesResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	return &pb.SecurityNoticesResponse{Notices: user.LatestFirst(notices.Scan(v, nil))}, nil
}

// pendingEmail reads the address at delivery time, so that a retry never uses a removed address.
func pendingEmail(v *entity.View, req *pb.PendingEmailRequest) (*pb.PendingEmailResponse, error) {
	event := v.Event(req.Seq)
	if event == nil || user.IsErased(v) {
		return &pb.PendingEmailResponse{}, nil
	}
	due, _ := event.Body.(*pb.SecurityEmailDue)
	notice, _ := notices.Get(v, pb.SecurityNoticeKey{Id: due.GetId()})
	if !notice.GetEmailPending() {
		return &pb.PendingEmailResponse{}, nil
	}
	return &pb.PendingEmailResponse{Notice: notice, EncryptedAddress: user.Emails.Edit(v).Address}, nil
}

func finishEmail(tx *entity.Tx, req *pb.FinishEmailRequest) (*pb.ServiceMessageAck, error) {
	key := pb.SecurityNoticeKey{Id: req.Id}
	if notice := notices.Edit(tx, key); notice.EmailPending {
		reportEmail(tx, notice, req.Sent)
		notice.EmailPending = false
		notices.Put(tx, key, notice)
	}
	return &pb.ServiceMessageAck{}, nil
}

// reportEmail adds the result of a pending email to the progress of its message.
func reportEmail(tx *entity.Tx, notice *pb.SecurityNotice, sent bool) {
	if notice.EmailPending && !notice.Automatic {
		tx.Tell(entity.TenantRef(tx.Self().Tenant), &pb.CountEmailRequest{Id: notice.Id, Sent: sent})
	}
}
