package rights

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

const (
	day = 24 * time.Hour

	// holdTTL is how long a hold lasts unless it is renewed, as in 18 U.S.C. § 2703(f).
	holdTTL = 90 * day
	// downloadWindow is how long one approval allows downloads.
	downloadWindow = 7 * day
	// maxNoticeDelayDays limits the delay of a disclosure's notice. A longer secrecy order counts as a prohibition.
	maxNoticeDelayDays = 3650

	// maxCopies and maxScopeConversations limit the size of a case's row.
	maxCopies             = 10
	maxScopeConversations = 100
)

func always(entity.Viewer, *pb.Case) bool { return true }

func canCopy(v entity.Viewer, c *pb.Case) bool { return hasAccount(v, c) && len(c.Copies) < maxCopies }

func canHold(v entity.Viewer, c *pb.Case) bool { return hasAccount(v, c) || trust.HasHold(v, c) }

func validateHold(tx *entity.Tx, c *pb.Case, d *pb.CaseDecision) error {
	switch from, until := d.Scope.GetFrom(), d.Scope.GetUntil(); {
	case d.Renew && d.Scope != nil:
		return entity.ErrFieldInvalid.With("scope", "must be omitted when renewing a hold")
	case d.Renew && !trust.HasHold(tx, c):
		return errCopyNotFound
	case !d.Renew && !canCopy(tx, c):
		return errCannotCopy.With(maxCopies)
	case len(d.Scope.GetConversationIds()) > maxScopeConversations:
		return errScopeTooLarge.With(maxScopeConversations)
	case from < 0 || from > tx.Now().UnixMilli() || until != 0 && until <= from:
		return errInvalidHoldPeriod
	}
	return nil
}

func applyHold(tx *entity.Tx, c *pb.Case, d *pb.CaseDecision) error {
	if !d.Renew {
		addCopy(tx, c, d.Scope)
	}
	renewCopies(tx, c)
	if !d.KeepDeadline {
		setDueAtExpiry(c)
	}
	return nil
}

func validateDisclosure(_ *entity.Tx, _ *pb.Case, d *pb.CaseDecision) error {
	switch {
	case d.NoticeDelayDays > maxNoticeDelayDays:
		return entity.ErrFieldInvalid.With("notice_delay_days", "must be at most 3650")
	case d.NoticeDelayDays > 0 && d.NoticeForbidden:
		return entity.ErrFieldInvalid.With("notice_delay_days", "must be omitted if the notice is forbidden")
	}
	return nil
}

// applyDisclosure allows downloads, and tells the user when the law permits. The user's entity keeps the timer,
// because a delay can outlast the case.
func applyDisclosure(tx *entity.Tx, c *pb.Case, d *pb.CaseDecision) error {
	allowDownloads(tx, c)
	setDueAtExpiry(c)
	c.Confidential = c.Confidential || d.NoticeForbidden || d.NoticeDelayDays > 0
	notice := &pb.SetDisclosureNoticeRequest{CaseId: c.Id, ApprovedAt: tx.Now().UnixMilli()}
	switch {
	case d.NoticeDelayDays > 0:
		notice.SendAt = tx.MaxNow().Add(time.Duration(d.NoticeDelayDays) * day).UnixMilli()
	case !c.Confidential:
		notice.SendAt = notice.ApprovedAt
	}
	if hasAccount(tx, c) {
		tellSubject(tx, c, notice)
	}
	return nil
}

// setNotice runs on the user whose data was disclosed.
func setNotice(tx *entity.Tx, req *pb.SetDisclosureNoticeRequest) (*pb.HoldsResponse, error) {
	if req.SendAt == 0 {
		user.CancelNotice(tx, req.CaseId)
	} else {
		user.ScheduleNotice(tx, &pb.AccountNoticeRequest{Kind: pb.AccountNoticeRequest_DISCLOSURE, At: req.ApprovedAt, SendAt: req.SendAt, CaseId: req.CaseId})
	}
	return &pb.HoldsResponse{}, nil
}

// setDueAtExpiry replaces the deadline of an order that has been met, so that staff are alerted before the hold ends.
func setDueAtExpiry(c *pb.Case) {
	c.DueAt = c.CopiesUntil
	c.Alert = 0
}

func allowDownloads(tx *entity.Tx, c *pb.Case) {
	for _, cp := range c.Copies {
		cp.DownloadUntil = tx.Now().Add(downloadWindow).UnixMilli()
	}
}

func download(tx *entity.Tx, req *pb.DownloadDataCopyRequest) (*pb.DownloadDataCopyResponse, error) {
	c, _, err := trust.RequireReviewer(tx)
	if err != nil {
		return nil, err
	}
	cp := findCopy(c, req.CopyId)
	switch {
	case cp == nil || cp.State == pb.DataCopy_FAILED || c.State == pb.Case_CLOSED:
		return nil, errCopyNotFound
	case cp.DownloadUntil <= tx.Now().UnixMilli():
		return nil, errDisclosureRequired
	case cp.State == pb.DataCopy_PENDING:
		return nil, errCopyNotReady
	}
	resp := &pb.DownloadDataCopyResponse{}
	for _, part := range trust.CopyParts.Scan(tx, pb.DataCopyPartByCopyAttempt(cp.Id, cp.Attempt)) {
		resp.Parts = append(resp.Parts, part)
	}
	cp.Downloads++
	trust.Audit(tx, "case.download", c)
	trust.Save(tx, c)
	return resp, nil
}

func copyTTL(c *pb.Case) time.Duration {
	if c.Kind == pb.Case_LEGAL {
		return holdTTL
	}
	return downloadWindow
}

// renewCopies restarts the retention period of all of a case's copies.
func renewCopies(tx *entity.Tx, c *pb.Case) {
	until := tx.MaxNow().Add(copyTTL(c))
	c.CopiesUntil = until.UnixMilli()
	tx.TellAtAnonymous(nil, until, &pb.ExpireDataCopiesRequest{})
}

// expire deletes expired copies. A restore restarts their period, because the backup may predate a renewal.
func expire(tx *entity.Tx, req *pb.ExpireDataCopiesRequest) (*pb.HoldsResponse, error) {
	if c := trust.Cases.Edit(tx); len(c.Copies) > 0 {
		until, over := tx.WaitUntil(time.UnixMilli(c.CopiesUntil), copyTTL(c), req)
		c.CopiesUntil = until.UnixMilli()
		if over {
			deleteCopies(tx, c)
		}
		trust.Save(tx, c)
	}
	return &pb.HoldsResponse{}, nil
}

// beforeFinishCase deletes the copies of a case that has just been closed. Copies exist only in open cases, because
// staff must find a hold to renew it, and queues list only those.
func beforeFinishCase(tx *entity.Tx, req *pb.FinishCaseRequest) error {
	c := trust.Cases.Edit(tx)
	if c.State != pb.Case_CLOSED || req.After != 0 {
		return nil
	}
	if c.Kind == pb.Case_LEGAL && hasAccount(tx, c) {
		tellSubject(tx, c, &pb.LinkLegalCaseRequest{CaseId: c.Id, Closed: true})
	}
	if len(c.Copies) > 0 {
		deleteCopies(tx, c)
		trust.Save(tx, c)
	}
	return nil
}

// link runs on the user that an order names. It emits no event, which would reveal the order.
func link(tx *entity.Tx, req *pb.LinkLegalCaseRequest) (*pb.HoldsResponse, error) {
	if key := (pb.LegalCaseLinkKey{Id: req.CaseId}); req.Closed {
		trust.LegalCases.Delete(tx, key)
	} else {
		trust.LegalCases.Put(tx, key, &pb.LegalCaseLink{})
	}
	return &pb.HoldsResponse{}, nil
}
