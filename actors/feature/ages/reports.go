package ages

import (
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

// A report is split across three entities, so that erasing a user deletes that user's part of it. The
// reporter stores the reason, the reported user stores the list of reporters, and the tenant stores the
// review queue.

const day = 24 * time.Hour

var (
	reportTTL = policy.NewDuration("age_report_ttl", 14*day, policy.Setting[time.Duration]{Min: day, Max: 90 * day,
		About: "is how long a report of an underage user waits for your review before it expires. It is also the longest time that reports " +
			"can freeze an account. The default is long enough to cover a vacation."})
	reportsToFreeze = policy.NewInt("age_reports_to_freeze", 3, policy.Setting[int]{Unit: "people", Min: 0, Max: maxReporters,
		About: "is how many of a user's own friends and contacts must report the user as underage to freeze the account. Zero disables " +
			"freezing. Reports from strangers do not count. An account is frozen at most once, and never after you have reviewed the " +
			"user's age."})
)

const (
	// maxReporters limits the reports kept about one user. More would not help the review.
	maxReporters = 10
	// maxReported limits how many users one user can report within age_report_ttl. It is about the size of
	// a school class.
	maxReported = 20
)

var (
	reports       = entity.TableBy[pb.AgeReportKey]()
	reportedUsers = entity.TableBy[pb.AgeCaseItemKey]()
)

// report runs on the reporter. Its response reveals nothing about the reported user.
func report(tx *entity.Tx, req *pb.ReportAgeRequest) (*pb.ReportAgeResponse, error) {
	if err := requireAges(tx); err != nil {
		return nil, err
	}
	other, err := user.RequireOther(tx, req.UserId)
	if err != nil {
		return nil, err
	}
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	if err := user.ValidateReason(req.Reason); err != nil {
		return nil, err
	}
	key, made := pb.AgeReportKey{User: other.Number}, reports.Count(tx, nil)
	if made >= maxReported && !reports.Has(tx, key) {
		return nil, errTooManyAgeReports.With(made)
	}
	reports.Put(tx, key, &pb.AgeReport{UserId: req.UserId, At: tx.Now().UnixMilli(), Reason: req.Reason})
	tx.Tell(other.Ref(), &pb.ReceiveAgeReportRequest{UserId: req.UserId})
	return &pb.ReportAgeResponse{}, nil
}

// receiveReport runs on the reported user. That user can read their own events, so it emits one only if it
// freezes the account.
func receiveReport(tx *entity.Tx, req *pb.ReceiveAgeReportRequest) (*pb.ReceiveAgeReportResponse, error) {
	account, _ := user.Accounts.Get(tx)
	age := user.Ages.Edit(tx)
	if account.GetUserId() != req.UserId || age.GetBand() == pb.AgeBand_AGE_UNKNOWN {
		return &pb.ReceiveAgeReportResponse{}, nil // No active user has this ID.
	}
	d := user.AgeCases.Edit(tx)
	near := add(tx, d)
	if !d.Frozen { // Further reports must not extend a freeze.
		d.Until = tx.Now().Add(reportTTL.Of(tx)).UnixMilli()
		tx.TellAt(nil, time.UnixMilli(d.Until), &pb.ExpireAgeReportsRequest{})
		if d.Frozen = !age.Checked && !age.WasFrozen && reportsToFreeze.Of(tx) > 0 && near >= reportsToFreeze.Of(tx); d.Frozen {
			age.WasFrozen = true
			user.Ages.Put(tx, age)
			tx.Emit(&pb.UserRestricted{})
		}
	}
	user.AgeCases.Put(tx, d)
	office := entity.TenantRef(tx.Self().Tenant)
	user.AddDataLocation(tx, office)
	tx.Tell(office, &pb.UpdateAgeQueueRequest{User: tx.Self().ID, Person: &pb.AgeCaseItem{
		UserId: req.UserId, Since: d.Reports[0].At, Reports: uint32(len(d.Reports)), Frozen: d.Frozen,
	}})
	return &pb.ReceiveAgeReportResponse{}, nil
}

// add adds the caller's report to the case, and returns how many reporters are the user's friends,
// contacts or guardian. If the case is full, it drops the newest report from a stranger, so that a flood
// of reports cannot displace earlier ones.
func add(tx *entity.Tx, d *pb.AgeCase) (near int) {
	old := tx.Now().Add(-reportTTL.Of(tx)).UnixMilli()
	d.Reports = slices.DeleteFunc(d.Reports, func(r *pb.AgeReportsResponse_Report) bool { return r.At <= old })
	i := slices.IndexFunc(d.Reports, func(r *pb.AgeReportsResponse_Report) bool { return r.UserId == tx.Caller().User })
	if i < 0 {
		i, d.Reports = len(d.Reports), append(d.Reports, &pb.AgeReportsResponse_Report{UserId: tx.Caller().User})
	}
	d.Reports[i].At = tx.Now().UnixMilli()
	latest := len(d.Reports) - 1
	for i, r := range d.Reports {
		if r.Close = user.IsClose(tx, tx.Person(r.UserId)); r.Close {
			near++
		} else {
			latest = i
		}
	}
	if len(d.Reports) > maxReporters {
		d.Reports = slices.Delete(d.Reports, latest, latest+1)
	}
	return near
}

// expireReports deletes an expired case. It reschedules itself if the timer fires early, and caps an
// expiry that was stored while the clock was ahead.
func expireReports(tx *entity.Tx, req *pb.ExpireAgeReportsRequest) (*pb.ExpireAgeReportsResponse, error) {
	if d := user.AgeCases.Edit(tx); tx.Now().UnixMilli() < d.Until {
		d.Until = min(d.Until, tx.Now().Add(reportTTL.Of(tx)).UnixMilli())
		user.AgeCases.Put(tx, d)
		tx.TellAt(nil, time.UnixMilli(d.Until), req)
	} else {
		deleteReports(tx)
	}
	return &pb.ExpireAgeReportsResponse{}, nil
}

// onAccountErased closes the user's case. It leaves the AgeCase row to be erased later, because other
// hooks check whether the account was frozen.
func onAccountErased(tx *entity.Tx, _ *pb.AccountErased) error {
	announceEnd(tx)
	return nil
}

func deleteReports(tx *entity.Tx) {
	if announceEnd(tx) {
		user.AgeCases.Delete(tx)
	}
}

// announceEnd tells the reporters and the tenant to delete their parts of the user's case. It reports
// whether there was a case.
func announceEnd(tx *entity.Tx) bool {
	d, ok := user.AgeCases.Get(tx)
	if !ok {
		return false
	}
	for _, r := range d.Reports {
		tx.Tell(entity.User(tx.Self().Tenant, r.UserId), &pb.DeleteAgeReportTextRequest{About: tx.Self().ID})
	}
	tx.Tell(entity.TenantRef(tx.Self().Tenant), &pb.UpdateAgeQueueRequest{User: tx.Self().ID})
	tx.CancelTimer(nil, &pb.ExpireAgeReportsRequest{})
	return true
}

// deleteReportText clears the reason but keeps the row, which still counts toward maxReported.
func deleteReportText(tx *entity.Tx, req *pb.DeleteAgeReportTextRequest) (*pb.DeleteAgeReportTextResponse, error) {
	key := pb.AgeReportKey{User: req.About}
	if r := reports.Edit(tx, key); r.Reason != "" {
		r.Reason = ""
		reports.Put(tx, key, r)
	}
	return &pb.DeleteAgeReportTextResponse{}, nil
}

func updateQueue(tx *entity.Tx, req *pb.UpdateAgeQueueRequest) (*pb.UpdateAgeQueueResponse, error) {
	if key := (pb.AgeCaseItemKey{User: req.User}); req.Person == nil {
		reportedUsers.Delete(tx, key)
	} else {
		reportedUsers.Put(tx, key, req.Person)
	}
	return &pb.UpdateAgeQueueResponse{}, nil
}
