package tribes

import (
	"cmp"
	"slices"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// All reports of one object are one case. Its id is the time of the first, so that a gap does not tell
// a moderator that there is a case about them.

const (
	// maxCases bounds the open cases of a tribe. Most calls read all of them.
	maxCases = 500
	// maxCasesOfOne bounds those about one person, so that one Step can close them. Further reports add nothing.
	maxCasesOfOne = 50
	// maxStatements bounds the reports that a case keeps. Further ones are only counted.
	maxStatements = 10
	// casesAtOnce is a page of cases.
	casesAtOnce = 20
)

var (
	cases      = entity.TableBy[pb.ReportCaseKey]()
	copies     = entity.TableBy[pb.CaseCopyKey]()
	statements = entity.TableBy[pb.CaseReportKey]()
)

// file adds the caller's report to the case about its object, which it opens if there is none.
func file(tx *entity.Tx, found *pb.QuoteReportedResponse, said *pb.CaseReport) error {
	about, id, all, theirs := found.About.CloneVT(), uint64(0), 0, 0
	for key, c := range cases.Scan(tx, nil) {
		if all++; c.Accused == about.Accused {
			theirs++
		}
		if c.PlaceId == about.PlaceId && c.Seq == about.Seq && c.ItemId == about.ItemId && c.EditedAt == about.EditedAt && (c.Seq != 0 || c.Accused == about.Accused) {
			about, id = c.CloneVT(), key.Id
		}
	}
	switch {
	case id != 0:
	case theirs >= maxCasesOfOne:
		return nil
	case all >= maxCases:
		return entity.Errorf(entity.TooLarge, "the moderators of this tribe have too many open reports; try again later")
	default:
		id = open(tx, about, found.Content)
		for _, m := range conversation.OnDuty(tx, pb.Right_DELETE_MESSAGES, about.Accused) {
			conversation.Notify(tx, &pb.NotifyOfPostRequest{UserId: m.UserId, Why: pb.PostNotice_REPORTED})
		}
	}
	key := pb.CaseReportKey{Id: id, User: tx.Caller().Number}
	if statements.Has(tx, key) { // They have sent it twice at once.
		return nil
	}
	if about.Reporters++; about.Reporters <= maxStatements {
		statements.Put(tx, key, said)
	}
	cases.Put(tx, pb.ReportCaseKey{Id: id}, about)
	tellModerators(tx, about)
	return nil
}

func open(tx *entity.Tx, about *pb.ReportCase, content *pb.Content) (id uint64) {
	about.At = tx.Now().UnixMilli()
	last := counts.Edit(tx)
	last.CaseId = max(last.CaseId+1, uint64(max(0, about.At)))
	counts.Put(tx, last)
	key := pb.CaseCopyKey{Id: last.CaseId}
	if content != nil {
		copies.Put(tx, key, &pb.CaseCopy{Content: content})
	}
	conversation.Reserve(tx, about.Refs, false)
	tx.TellAtUnsigned(key.AppendTo(nil), tx.Now().Add(reportLife.Of(tx)), &pb.ReportLapsesRequest{CaseId: key.Id})
	return key.Id
}

func tellModerators(tx *entity.Tx, about *pb.ReportCase) {
	var they []uint64
	for m := range conversation.Moderators(tx) {
		if m.UserId != about.Accused && conversation.Can(tx, m, pb.Right_DELETE_MESSAGES) {
			they = append(they, tx.Person(m.UserId).Number)
		}
	}
	if len(they) > 0 {
		tx.SignalUnsigned(they, &pb.ReportsChanged{})
	}
}

// mayJudge reports whether a case is not about the caller.
func mayJudge(v entity.Viewer, c *pb.ReportCase) bool {
	return v.Caller().IsTenant() || c.Accused != v.Caller().User
}

func listCases(v *entity.View, req *pb.ListReportsRequest) (*pb.ListReportsResponse, error) {
	if err := requireModerator(v); err != nil {
		return nil, err
	}
	after, limit, err := entity.Paging(v, req.Cursor, min(cmp.Or(req.Limit, casesAtOnce), casesAtOnce))
	if err != nil {
		return nil, err
	}
	resp, texts := &pb.ListReportsResponse{}, readsTexts(v)
	var later []*pb.ReportCaseItem
	for key, c := range cases.Scan(v, nil) {
		if !mayJudge(v, c) {
			continue
		}
		if resp.Open++; key.Id > after {
			later = append(later, &pb.ReportCaseItem{Id: key.Id, About: c})
		}
	}
	resp.Cases, resp.Cursor = entity.TakePage(func(yield func(uint64, *pb.ReportCaseItem) bool) {
		for _, item := range later {
			kept, _ := copies.Get(v, pb.CaseCopyKey{Id: item.Id})
			item.Content = kept.GetContent()
			for _, said := range statements.Scan(v, pb.CaseReportById(item.Id)) {
				if !texts {
					said = &pb.CaseReport{Reason: said.Reason}
				}
				item.Reports = append(item.Reports, said)
			}
			// The order of their keys would say something about the reporters.
			slices.SortFunc(item.Reports, func(a, b *pb.CaseReport) int {
				return cmp.Or(cmp.Compare(a.Reason, b.Reason), cmp.Compare(a.Text, b.Text))
			})
			if !yield(item.Id, item) {
				return
			}
		}
	}, limit, func(id uint64) uint64 { return id })
	return resp, nil
}

// readsTexts reports whether the caller may read what reporters have written. That can be any stranger, so a minor may not.
// To show them only the texts of people whom they know would tell them who has reported.
func readsTexts(v entity.Viewer) bool {
	if v.Caller().IsTenant() {
		return true
	}
	me, err := entity.Ask[*pb.PersonStandingResponse](v, &pb.PersonStandingRequest{UserId: v.Caller().User})
	return err == nil && !me.Minor
}

// inCase reports whether a file belongs to a case that the caller may see.
func inCase(v *entity.View, ref string) bool {
	if requireModerator(v) != nil {
		return false
	}
	for _, c := range cases.Scan(v, nil) {
		if mayJudge(v, c) && slices.Contains(c.Refs, ref) {
			return true
		}
	}
	return false
}

func decide(tx *entity.Tx, req *pb.DecideReportRequest) (*pb.DecideReportResponse, error) {
	if err := requireModerator(tx); err != nil {
		return nil, err
	}
	c, ok := cases.Get(tx, pb.ReportCaseKey{Id: req.CaseId})
	if !ok || !mayJudge(tx, c) {
		return nil, entity.Errorf(entity.NotFound, "there is no such case; another moderator may have decided it")
	}
	if req.Remove {
		if err := remove(tx, c, req.Reason); err != nil {
			return nil, err
		}
	}
	closeCase(tx, req.CaseId, c)
	tellModerators(tx, c)
	return &pb.DecideReportResponse{}, nil
}

func remove(tx *entity.Tx, c *pb.ReportCase, reason string) error {
	if c.Kind == pb.ReportCase_PERSON {
		return entity.Errorf(entity.Invalid, "this case is about a person: restrict or ban them, and dismiss it")
	}
	if err := user.ValidateReason(reason); err != nil {
		return err
	}
	// A dismissal is not in the admin log, where a moderator would read that they were reported.
	conversation.Audit(tx, &pb.AdminAct{What: pb.AdminAct_REPORT_DECIDED, UserId: c.Accused, Name: reason})
	switch {
	case c.ItemId != 0:
		tx.Continue(&pb.RemoveReportedRequest{Seq: c.Seq, ItemId: c.ItemId})
	case c.PlaceId == 0:
		conversation.TakeBack(tx, c.Seq)
	default:
		tell(tx, c.PlaceId, &pb.RemoveReportedRequest{Seq: c.Seq})
	}
	if c.Accused != "" {
		tx.Tell(entity.User(tx.Self().Tenant, c.Accused), &pb.NotifyRemovalRequest{Notice: &pb.RemovalNotice{
			ConversationId: tx.Self().ID, Kind: c.Kind, PlaceId: c.PlaceId, Seq: c.Seq, Reason: reason,
		}})
	}
	return nil
}

// removeReported also runs in a group that was detached since: the message was reported while it belonged to the tribe.
func removeReported(tx *entity.Tx, req *pb.RemoveReportedRequest) (*pb.RemoveReportedResponse, error) {
	if req.ItemId == 0 {
		conversation.TakeBack(tx, req.Seq)
	}
	return &pb.RemoveReportedResponse{}, nil
}

func closeCase(tx *entity.Tx, id uint64, c *pb.ReportCase) {
	key := pb.CaseCopyKey{Id: id}
	cases.Delete(tx, pb.ReportCaseKey(key))
	copies.Delete(tx, key)
	statements.DeleteAll(tx, pb.CaseReportById(id))
	conversation.Reserve(tx, c.Refs, true)
	tx.CancelTold(key.AppendTo(nil), &pb.ReportLapsesRequest{})
}

func closeCasesOf(tx *entity.Tx, accused string) {
	for key, c := range cases.Scan(tx, nil) {
		if c.Accused == accused {
			closeCase(tx, key.Id, c)
		}
	}
}

// lapse closes a case whose time is over. Without an id it closes the next cases of a tribe that has ended.
func lapse(tx *entity.Tx, req *pb.ReportLapsesRequest) (*pb.ReportLapsesResponse, error) {
	if req.CaseId == 0 {
		closed := 0
		for key, c := range cases.Scan(tx, nil) {
			closeCase(tx, key.Id, c)
			if closed++; closed == casesAtOnce {
				tx.Continue(req)
				break
			}
		}
	}
	key := pb.ReportCaseKey{Id: req.CaseId}
	if c, ok := cases.Get(tx, key); ok {
		if end := tx.CaughtUp(c.At).Add(reportLife.Of(tx)); end.After(tx.Now()) && c.At <= tx.Now().UnixMilli() { // The timer has run early.
			tx.TellAtUnsigned(key.AppendTo(nil), end, req)
		} else {
			closeCase(tx, key.Id, c)
		}
	}
	return &pb.ReportLapsesResponse{}, nil
}
