package ages

import (
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// The methods in this file are called by the operator's console, or by the app's backend with a server
// key.

func listReported(v *entity.View, req *pb.ListAgeReportedRequest) (*pb.ListAgeReportedResponse, error) {
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.ListAgeReportedResponse{}
	resp.People, resp.Cursor = entity.TakePage(reportedUsers.ScanAfter(v, nil, pb.AgeCaseItemKey{User: after}), limit, func(k pb.AgeCaseItemKey) uint64 { return k.User })
	return resp, nil
}

func reportsAbout(v *entity.View, req *pb.AgeReportsRequest) (*pb.AgeReportsResponse, error) {
	age, err := declared(v, req.UserId)
	if err != nil {
		return nil, err
	}
	resp := &pb.AgeReportsResponse{Band: age.Band, Checked: age.Checked, FrozenUntil: user.FrozenUntil(v), Pending: user.AgeCases.Has(v)}
	made := user.AgeCases.Edit(v).Reports
	asks := make([]*pb.AgeReportTextRequest, len(made))
	for i, r := range made {
		asks[i] = &pb.AgeReportTextRequest{UserId: r.UserId, About: v.Self().ID}
	}
	for i, a := range entity.AskAll[*pb.AgeReportTextResponse](v, asks) {
		if a.Err != nil {
			return nil, a.Err
		}
		if made[i].Reason = a.Reply.Reason; made[i].Reason != "" { // Empty if the reporter was erased or the report expired.
			resp.Reports = append(resp.Reports, made[i])
		}
	}
	return resp, nil
}

func reportText(v *entity.View, req *pb.AgeReportTextRequest) (*pb.AgeReportTextResponse, error) {
	if user.IsErased(v) { // The row can outlive the account by a few seconds.
		return &pb.AgeReportTextResponse{}, nil
	}
	r, _ := reports.Get(v, pb.AgeReportKey{User: req.About})
	return &pb.AgeReportTextResponse{Reason: r.GetReason()}, nil
}

// declared returns a copy of the user's Age row, which is empty if they have not declared an age.
func declared(v entity.Viewer, id string) (*pb.Age, error) {
	if err := user.RequireKnown(v, id); err != nil {
		return nil, err
	}
	return user.Ages.Edit(v), requireAges(v)
}

func correct(tx *entity.Tx, req *pb.CorrectAgeRequest) (*pb.CorrectAgeResponse, error) {
	if _, err := declared(tx, req.UserId); err != nil {
		return nil, err
	}
	age, born, err := ageOf(tx, req.BirthDate, req.Country)
	switch {
	case err != nil:
		return nil, err
	case age.RefusedUntil != 0 && !req.Erase:
		return nil, errUnderageEraseRequired
	case age.RefusedUntil == 0 && req.Erase:
		return nil, errUserNotUnderage
	case req.Erase:
		blockAllDevices(tx)
		set(tx, age, born) // Store the lockout, so that erasure also blocks the user's phone number.
		tx.Continue(&pb.EraseAccountRequest{})
		return &pb.CorrectAgeResponse{}, nil
	}
	age.Corrected = true
	set(tx, age, born)
	decide(tx)
	user.LogSecurityEvent(tx, &pb.SecurityEntry{What: pb.SecurityEntry_AGE_CORRECTED})
	if user.Required(tx) != nil { // The user may now need a guardian.
		tx.Emit(&pb.UserRestricted{})
	}
	return &pb.CorrectAgeResponse{Band: age.Band}, nil
}

func dismiss(tx *entity.Tx, req *pb.DismissAgeReportsRequest) (*pb.DismissAgeReportsResponse, error) {
	if _, err := declared(tx, req.UserId); err != nil {
		return nil, err
	}
	if user.AgeCases.Has(tx) {
		decide(tx)
	}
	return &pb.DismissAgeReportsResponse{}, nil
}

// decide closes the user's case, and prevents later reports from freezing the account.
func decide(tx *entity.Tx) {
	if age := user.Ages.Edit(tx); age.Band != pb.AgeBand_AGE_UNKNOWN {
		age.Checked = true
		user.Ages.Put(tx, age)
	}
	deleteReports(tx)
}
