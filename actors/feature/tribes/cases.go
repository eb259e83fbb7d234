package tribes

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/trust"
	"kith/actors/user"
)

// All reports about one item form a case. Case IDs are timestamps rather than a sequence, so that
// moderators cannot infer a hidden case about themselves from a gap.

const (
	// maxCases limits the open cases in a tribe's moderation queue. The limit is low because most calls
	// scan all cases.
	maxCases = 500
	// maxCasesPerUser limits the open cases about one user, so that a single Step can close them all.
	// Further cases are silently dropped.
	maxCasesPerUser = 50
	// Limits on a tribe's operator cases, in total and per reported user. They are separate so that a full
	// moderation queue cannot block escalation.
	maxForOperator, maxForOperatorOfOne = 100, 20
	// maxStatements limits the reports stored per case. Later reports are only counted, except for the
	// first severe one.
	maxStatements = 10
	// casesBatch is the page size for listing cases and the batch size for closing them.
	casesBatch = 20
)

var (
	cases      = entity.TableBy[pb.ReportCaseKey]()
	copies     = entity.TableBy[pb.CaseCopyKey]()
	statements = entity.TableBy[pb.CaseReportKey]()
)

// caseLoad counts the open cases of the moderators or the operator: in total, and about one user.
type caseLoad struct{ all, theirs int }

func loadsOf(v entity.Viewer, accused string) (moderators, operator caseLoad) {
	for _, c := range cases.Scan(v, nil) {
		moderators.count(!c.OnlyOperator, c.Accused == accused)
		operator.count(c.ForOperator, c.Accused == accused)
	}
	return moderators, operator
}

func (l *caseLoad) count(has, theirs bool) {
	if !has {
		return
	}
	if l.all++; theirs {
		l.theirs++
	}
}

func (l caseLoad) within(all, theirs int) bool { return l.all < all && l.theirs < theirs }

// hasCapacity reports whether the operator's queue has room for c. Half of the capacity is reserved for
// severe cases, so that an owner cannot block them with trivial reports.
func (l caseLoad) hasCapacity(c *pb.ReportCase) bool {
	if c.Severe {
		return l.within(maxForOperator, maxForOperatorOfOne)
	}
	return l.within(maxForOperator/2, maxForOperatorOfOne/2)
}

// caseAbout returns the open case for a reported item and its ID, or nil. A tribe or page whose profile
// has changed counts as a new item.
func caseAbout(v entity.Viewer, found *pb.QuoteReportedResponse) (uint64, *pb.ReportCase) {
	about := found.About
	for key, c := range cases.Scan(v, nil) {
		if c.Kind != about.Kind || c.PlaceId != about.PlaceId || c.Seq != about.Seq || c.ItemId != about.ItemId || c.EditedAt != about.EditedAt {
			continue
		}
		if kept, _ := copies.Get(v, pb.CaseCopyKey(key)); c.Seq != 0 || c.Accused == about.Accused && proto.Equal(kept.GetContent(), found.Content) {
			return key.Id, c
		}
	}
	return 0, nil
}

// fileReport adds the caller's report to the item's case, opening one if necessary.
//
// Only reports from members send notices to moderators. A moderator may have blocked a visitor, and
// suppressing only that visitor's notice would identify the reporter.
func fileReport(tx *entity.Tx, found *pb.QuoteReportedResponse, said *pb.CaseReport) error {
	id, was := caseAbout(tx, found)
	about := cmp.Or(was, found.About).CloneVT()
	about.Severe = about.Severe || isSevere(said.Reason)
	var onDuty []*pb.Member
	if !needsOperator(tx, about) {
		onDuty = conversation.ModeratorsToNotify(tx, pb.Right_DELETE_MESSAGES, about.Accused)
	}
	moderators, operator := loadsOf(tx, about.Accused)
	needsOperator := len(onDuty) == 0 || about.Severe || about.Accused == conversation.Owner(tx) // The owner appoints the moderators.
	about.ForOperator = about.ForOperator || needsOperator && operator.hasCapacity(about)
	switch {
	case isSevere(said.Reason) && !about.ForOperator: // Fail so the user can retry; moderators alone could dismiss it.
		return errOperatorQueueFull
	case was != nil:
	case len(onDuty) > 0 && moderators.within(maxCases, maxCasesPerUser):
		id = openCase(tx, about, found.Content)
	case about.ForOperator:
		id, about.OnlyOperator = openCase(tx, about, found.Content), true
	case needsOperator:
		return errOperatorQueueFull
	case moderators.theirs >= maxCasesPerUser:
		return nil
	default:
		return errModerationQueueFull
	}
	key, graver := pb.CaseReportKey{Id: id, User: tx.Caller().Number}, about.Severe != was.GetSevere()
	switch again := statements.Has(tx, key); {
	case again && !graver: // A concurrent duplicate.
		return nil
	case !again:
		about.Reporters++
	}
	if about.Reporters <= maxStatements || graver {
		statements.Put(tx, key, said)
	}
	if _, here := conversation.Member(tx, tx.Caller().User); here && !about.OnlyOperator { // Even if a visitor opened the case.
		for _, m := range onDuty {
			conversation.Notify(tx, &pb.NotifyOfPostRequest{UserId: m.UserId, Why: pb.PostNotice_REPORTED})
		}
	}
	cases.Put(tx, pb.ReportCaseKey{Id: id}, about)
	if about.ForOperator && (graver || !was.GetForOperator()) {
		syncOperatorQueue(tx, id, about, false)
	}
	tellModerators(tx, about)
	return nil
}

func openCase(tx *entity.Tx, about *pb.ReportCase, content *pb.Content) (id uint64) {
	about.At = tx.Now().UnixMilli()
	last := counts.Edit(tx)
	last.CaseId = max(last.CaseId+1, uint64(max(0, about.At)))
	counts.Put(tx, last)
	key := pb.CaseCopyKey{Id: last.CaseId}
	if content != nil {
		copies.Put(tx, key, &pb.CaseCopy{Content: content})
	}
	conversation.ReserveFiles(tx, about.Refs, false)
	tx.TellAtAnonymous(key.AppendTo(nil), tx.Now().Add(reportTTL.Of(tx)), &pb.ExpireReportRequest{CaseId: key.Id})
	return key.Id
}

func tellModerators(tx *entity.Tx, about *pb.ReportCase) {
	if about.OnlyOperator {
		return
	}
	var they []uint64
	for _, m := range caseModerators(tx, about.Accused) {
		they = append(they, tx.Person(m.UserId).Number)
	}
	if len(they) > 0 {
		tx.SignalAnonymous(they, &pb.ReportsChanged{})
	}
}

// caseModerators returns the moderators who can see a case about accused.
func caseModerators(v entity.Viewer, accused string) (they []*pb.Member) {
	for m := range conversation.Moderators(v) {
		if m.UserId != accused && conversation.Can(v, m, pb.Right_DELETE_MESSAGES) {
			they = append(they, m)
		}
	}
	return they
}

// mayDecide reports whether the caller, already known to be a moderator, may see and decide c.
func mayDecide(v entity.Viewer, c *pb.ReportCase) bool {
	return v.Caller().IsTenant() || !c.OnlyOperator && c.Accused != v.Caller().User
}

func listCases(v *entity.View, req *pb.ListReportsRequest) (*pb.ListReportsResponse, error) {
	if err := requireModerator(v); err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, min(cmp.Or(req.Limit, casesBatch), casesBatch))
	if err != nil {
		return nil, err
	}
	resp, texts := &pb.ListReportsResponse{}, readsTexts(v)
	var later []*pb.ReportCaseItem
	for key, c := range cases.Scan(v, nil) {
		if !mayDecide(v, c) {
			continue
		}
		if resp.Open++; key.Id > after && key.Id == cmp.Or(req.CaseId, key.Id) {
			later = append(later, &pb.ReportCaseItem{Id: key.Id, About: c})
		}
	}
	entity.Prefetch(v, slices.Values(later), limit+1, func(item *pb.ReportCaseItem) { evidence(v, item.Id, item.About) })
	resp.Cases, resp.Cursor = entity.TakePage(func(yield func(uint64, *pb.ReportCaseItem) bool) {
		for _, item := range later {
			item.Content, item.About = evidence(v, item.Id, item.About), item.About.CloneVT()
			item.About.Lent, item.About.CoverBy = nil, 0
			for _, said := range statements.Scan(v, pb.CaseReportById(item.Id)) {
				if !texts {
					said = &pb.CaseReport{Reason: said.Reason}
				}
				item.Reports = append(item.Reports, said)
			}
			// Sort by content, because key order would leak information about the reporters.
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

// evidence returns a case's reported content, or nil if none is available.
func evidence(v *entity.View, id uint64, c *pb.ReportCase) *pb.Content {
	if c.Forwarded {
		return entity.AskOptional[*pb.QuoteReportedResponse](v, &pb.QuoteReportedRequest{ConversationId: cmp.Or(c.PlaceId, v.Self().ID), Seq: c.Seq, OfCase: true}).GetContent()
	}
	kept, _ := copies.Get(v, pb.CaseCopyKey{Id: id})
	return kept.GetContent()
}

// readsTexts reports whether the caller may read the free text of reports. Minors may not, because any
// stranger can send a report. Showing only the texts from users they know would identify those reporters.
func readsTexts(v entity.Viewer) bool {
	if v.Caller().IsTenant() {
		return true
	}
	me, err := entity.Ask[*pb.PersonStatusResponse](v, &pb.PersonStatusRequest{UserId: v.Caller().User})
	return err == nil && !me.Minor
}

// inCase reports whether a file belongs to a case that the caller may see.
func inCase(v *entity.View, ref string) bool {
	if requireModerator(v) != nil {
		return false
	}
	lent := forwardedFileHash(v, ref)
	var forwarded []*pb.ReportCaseItem
	for key, c := range cases.Scan(v, nil) {
		switch {
		case !mayDecide(v, c):
		case slices.Contains(c.Refs, ref):
			return true
		case slices.Contains(c.Lent, lent):
			forwarded = append(forwarded, &pb.ReportCaseItem{Id: key.Id, About: c})
		}
	}
	exists := func(item *pb.ReportCaseItem) bool { return evidence(v, item.Id, item.About) != nil }
	entity.Prefetch(v, slices.Values(forwarded), len(forwarded), func(item *pb.ReportCaseItem) { exists(item) })
	return slices.ContainsFunc(forwarded, exists)
}

func decide(tx *entity.Tx, req *pb.DecideReportRequest) (*pb.DecideReportResponse, error) {
	if err := requireModerator(tx); err != nil {
		return nil, err
	}
	c, ok := cases.Get(tx, pb.ReportCaseKey{Id: req.CaseId})
	if !ok || !mayDecide(tx, c) {
		return nil, trust.ErrCaseNotFound
	}
	if req.Remove && !c.Removed {
		if err := remove(tx, c, req.Reason); err != nil {
			return nil, err
		}
	}
	tellModerators(tx, c)
	if !req.Escalate && (!c.ForOperator || tx.Caller().IsTenant()) {
		closeCase(tx, req.CaseId, c)
	} else if err := escalate(tx, req, c.CloneVT()); err != nil {
		return nil, err
	}
	if !c.OnlyOperator {
		withdrawNotices(tx, c.Accused)
	}
	return &pb.DecideReportResponse{}, nil
}

// withdrawNotices runs after a case is decided, and withdraws the notice of each moderator who has no
// visible cases left. Cases about the moderator are ignored, because a lingering notice would reveal them.
func withdrawNotices(tx *entity.Tx, accused string) {
	done := conversation.ModeratorsToNotify(tx, pb.Right_DELETE_MESSAGES, accused)
	for _, c := range cases.Scan(tx, nil) {
		if done = slices.DeleteFunc(done, func(m *pb.Member) bool { return !c.OnlyOperator && c.Accused != m.UserId }); len(done) == 0 {
			return
		}
	}
	for _, m := range done {
		conversation.Notify(tx, &pb.NotifyOfPostRequest{UserId: m.UserId, Why: pb.PostNotice_REPORTED, Withdrawn: true})
	}
}

func escalate(tx *entity.Tx, req *pb.DecideReportRequest, c *pb.ReportCase) error {
	if !c.ForOperator {
		if _, operator := loadsOf(tx, c.Accused); !operator.hasCapacity(c) {
			return errOperatorQueueFull
		}
		syncOperatorQueue(tx, req.CaseId, c, false)
	}
	c.ForOperator, c.OnlyOperator, c.Removed = true, true, c.Removed || req.Remove
	cases.Put(tx, pb.ReportCaseKey{Id: req.CaseId}, c)
	return nil
}

func remove(tx *entity.Tx, c *pb.ReportCase, reason string) error {
	switch c.Kind {
	case pb.ReportCase_PERSON:
		return errCaseAboutUser
	case pb.ReportCase_TRIBE, pb.ReportCase_PAGE:
		return errCaseAboutTribeOrPage
	}
	if err := user.ValidateReason(reason); err != nil {
		return err
	}
	// Only removals are logged. Logging dismissals would show moderators that they had been reported.
	conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_REPORT_DECIDED, UserId: c.Accused, Name: reason})
	switch {
	case c.ItemId != 0:
		tx.Continue(&pb.RemoveReportedRequest{Seq: c.Seq, ItemId: c.ItemId})
	case c.PlaceId == 0:
		conversation.RevokeAsServer(tx, c.Seq)
	default:
		tell(tx, c.PlaceId, &pb.RemoveReportedRequest{Seq: c.Seq})
	}
	tellAuthor(tx, c.Accused, &pb.RemovalNotice{ConversationId: tx.Self().ID, Kind: c.Kind, PlaceId: c.PlaceId, Seq: c.Seq, Reason: reason})
	return nil
}

func tellAuthor(tx *entity.Tx, author string, notice *pb.RemovalNotice) {
	if author != "" {
		tx.Tell(entity.User(tx.Self().Tenant, author), &pb.NotifyRemovalRequest{Notice: notice})
	}
}

// beforeRevoke notifies the author when a moderator deletes their post or comment outside a case. If the
// deletion fails, this is rolled back with it. Only moderators can give a reason; otherwise any member
// could use it to message a user who blocked them.
func beforeRevoke(tx *entity.Tx, req *pb.RevokeRequest) error {
	notice, moderates := &pb.RemovalNotice{ConversationId: tx.Self().ID, Kind: pb.ReportCase_POST, Seq: req.Seq, Reason: req.Reason}, false
	switch {
	case conversation.HasPosts(tx):
		moderates = requireModerator(tx) == nil
	case conversation.IsThread(tx):
		notice.ConversationId, notice.Kind, notice.PlaceId = conversation.Of(tx).ParentId, pb.ReportCase_COMMENT, tx.Self().ID
		if moderates = tx.Caller().IsTenant(); !moderates {
			above := conversation.ParentPostAccess(tx, tx.Caller().User)
			moderates = above.GetModerates() && !above.Page
		}
	}
	if req.Reason != "" {
		if !moderates {
			return entity.ErrFieldInvalid.With("reason", "can be set only by a tribe moderator who deletes a post or comment")
		}
		if err := user.ValidateReason(req.Reason); err != nil {
			return err
		}
	}
	if moderates && conversation.MessageExists(tx, req.Seq) && tx.Event(req.Seq).By != tx.Caller().User {
		tellAuthor(tx, tx.Event(req.Seq).By, notice)
	}
	return nil
}

// removeReported deletes a reported message, even if its group has since been detached from the tribe.
func removeReported(tx *entity.Tx, req *pb.RemoveReportedRequest) (*pb.RemoveReportedResponse, error) {
	if req.ItemId == 0 {
		conversation.RevokeAsServer(tx, req.Seq)
	}
	return &pb.RemoveReportedResponse{}, nil
}

func closeCase(tx *entity.Tx, id uint64, c *pb.ReportCase) {
	key := pb.CaseCopyKey{Id: id}
	cases.Delete(tx, pb.ReportCaseKey(key))
	copies.Delete(tx, key)
	statements.DeleteAll(tx, pb.CaseReportById(id))
	conversation.ReserveFiles(tx, c.Refs, true)
	tx.CancelTimer(key.AppendTo(nil), &pb.ExpireReportRequest{})
	if c.ForOperator {
		syncOperatorQueue(tx, id, c, true)
	}
}

// forgetInCases closes the cases about an erased user, and removes any cover image they uploaded from
// tribe snapshots.
func forgetInCases(tx *entity.Tx, erased *pb.Member) {
	for key, c := range cases.Scan(tx, nil) {
		switch {
		case c.Accused == erased.UserId:
			closeCase(tx, key.Id, c)
		case c.CoverBy == erased.Number:
			c, kept := c.CloneVT(), copies.Edit(tx, pb.CaseCopyKey(key))
			c.Refs, c.CoverBy, kept.Content.GetPost().Items = nil, 0, nil
			cases.Put(tx, key, c)
			copies.Put(tx, pb.CaseCopyKey(key), kept)
		}
	}
}

// expire closes a case after report_ttl. If req.CaseId is zero, it closes the next batch of a dissolved
// tribe's cases. That skips the operator's cases, so that an owner cannot destroy evidence by dissolving
// the tribe.
func expire(tx *entity.Tx, req *pb.ExpireReportRequest) (*pb.ExpireReportResponse, error) {
	if req.CaseId == 0 {
		closed := 0
		for key, c := range cases.Scan(tx, nil) {
			if c.ForOperator {
				continue
			}
			closeCase(tx, key.Id, c)
			if closed++; closed == casesBatch {
				tx.Continue(req)
				break
			}
		}
	}
	key := pb.ReportCaseKey{Id: req.CaseId}
	if c, ok := cases.Get(tx, key); ok {
		if end := tx.CorrectedTime(c.At).Add(reportTTL.Of(tx)); end.After(tx.Now()) && c.At <= tx.Now().UnixMilli() { // The timer fired early.
			tx.TellAtAnonymous(key.AppendTo(nil), end, req)
		} else {
			closeCase(tx, key.Id, c)
		}
	}
	return &pb.ExpireReportResponse{}, nil
}
