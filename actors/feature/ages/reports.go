package ages

import (
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

// A report is in three places, so that each erasure finds its own part. Its reason is a row of whoever
// has made it. The person who is meant has who they are, and the tenant has a list of these people.

const day = 24 * time.Hour

var (
	reportTTL = policy.NewDuration("age_report_ttl", 14*day, policy.Setting[time.Duration]{Min: day, Max: 90 * day,
		About: "is how long a report that somebody is too young waits for your decision, and so how long it can freeze their account. 14 d: enough for a holiday."})
	reportsToFreeze = policy.NewInt("age_reports_to_freeze", 3, policy.Setting[int]{Unit: "people", Min: 0, Max: maxReporters,
		About: "is how many of somebody's own friends and contacts have to report them as too young until their account is frozen at once; 0: only you suspend accounts. " +
			"Reports of strangers never freeze it, and none do a second time or after you have checked the age."})
)

const (
	// maxReporters is the number of reports about one person that are kept. Nobody needs more to decide.
	maxReporters = 10
	// maxReported is the number of people whom somebody can report within age_report_ttl. 20: a school class.
	maxReported = 20
)

var (
	reports       = entity.TableBy[pb.AgeReportKey]()
	reportedUsers = entity.TableBy[pb.AgeCaseItemKey]()
)

// report runs on whoever makes it. The reply does not depend on the other person.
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
		return nil, entity.Errorf(entity.TooLarge, "you have reported %d people lately; write to the people who run this server about others", made)
	}
	reports.Put(tx, key, &pb.AgeReport{UserId: req.UserId, At: tx.Now().UnixMilli(), Reason: req.Reason})
	tx.Tell(other.Ref(), &pb.ReceiveAgeReportRequest{UserId: req.UserId})
	return &pb.ReportAgeResponse{}, nil
}

// receiveReport runs on the person who was reported. There is no event unless they are frozen, because they
// would read it.
func receiveReport(tx *entity.Tx, req *pb.ReceiveAgeReportRequest) (*pb.ReceiveAgeReportResponse, error) {
	account, _ := user.Accounts.Get(tx)
	age := user.Ages.Edit(tx)
	if account.GetUserId() != req.UserId || age.GetBand() == pb.AgeBand_AGE_UNKNOWN {
		return &pb.ReceiveAgeReportResponse{}, nil // Nobody uses the server with this id.
	}
	d := user.AgeCases.Edit(tx)
	near := add(tx, d)
	if !d.Frozen { // Otherwise further reports would keep them out for ever.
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

// add adds the caller's report, and returns how many are of people who are close now. If there are too
// many, the latest one of a stranger goes, so that nobody can bury a report under others.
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

// expireReports may run early, and after a clock was ahead the row may say a time that is far too late.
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

// onAccountErased leaves the user's own row to the eraser, because other hooks ask whether they were frozen.
func onAccountErased(tx *entity.Tx, _ *pb.AccountErased) error {
	announceEnd(tx)
	return nil
}

// deleteReports deletes the reports about the user, if there are any.
func deleteReports(tx *entity.Tx) {
	if announceEnd(tx) {
		user.AgeCases.Delete(tx)
	}
}

// announceEnd tells all who have a part of the reports to delete it, and reports whether there are any.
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

// deleteReportText keeps the row, because it still counts against maxReported.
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
