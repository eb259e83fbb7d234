package servicemessages

import (
	"math"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// maxNotices limits a user's stored security notices. Older ones remain in the chat.
const maxNotices = 20

var notices = entity.TableBy[pb.SecurityNoticeKey]()

func storeNotice(tx *entity.Tx, req *pb.StoreSecurityNoticeRequest) (*pb.ServiceMessageAck, error) {
	if notices.Count(tx, nil) >= maxNotices {
		for key, oldest := range notices.Scan(tx, nil) {
			reportEmail(tx, oldest, false)
			notices.Delete(tx, key)
			break
		}
	}
	notice := &pb.SecurityNotice{Id: req.Id, Text: req.Text, At: tx.Now().UnixMilli(), EmailPending: securityEmails.Of(tx) && user.Emails.Has(tx)}
	notices.Put(tx, pb.SecurityNoticeKey{Id: req.Id}, notice)
	if notice.EmailPending {
		tx.Emit(&pb.SecurityEmailDue{Id: req.Id})
	}
	return &pb.ServiceMessageAck{}, nil
}

func securityNotices(v *entity.View, _ *pb.SecurityNoticesRequest) (*pb.SecurityNoticesResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	rows := notices.ScanBefore(v, pb.SecurityNoticeKey{Id: math.MaxUint64})
	page, _ := entity.TakePage(rows, maxNotices, func(k pb.SecurityNoticeKey) uint64 { return k.Id })
	return &pb.SecurityNoticesResponse{Notices: page}, nil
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
	if notice.EmailPending {
		tx.Tell(entity.TenantRef(tx.Self().Tenant), &pb.CountEmailRequest{Id: notice.Id, Sent: sent})
	}
}
