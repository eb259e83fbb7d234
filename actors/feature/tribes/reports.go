package tribes

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

const (
	// maxReportChars limits the length of a report's text. It matches Telegram's limit.
	maxReportChars = 1024
	// maxNotices limits a user's removal notices, so that they all fit in one response.
	maxNotices = 40
)

var (
	maxReports = policy.NewInt("max_reports_per_day", 50, policy.Setting[int]{Unit: "reports", Min: 1, Max: 200,
		About: "limits the number of reports that a user can send per day in tribes and on pages."})
	reportTTL = policy.NewDuration("report_ttl", 30*day, policy.Setting[time.Duration]{Min: day, Max: 180 * day,
		About: "is how long an undecided report stays open, how long duplicates from its sender are ignored, and how long " +
			"removal notices are kept. Keep it short, because a report retains a copy of content that its author may have deleted."})
)

var (
	sentReports  = entity.TableBy[pb.SentReportKey]()
	reportQuotas = entity.OneRow[pb.ReportQuota]()
	notices      = entity.TableBy[pb.RemovalNoticeKey]()
)

// report runs on the tribe or page. Non-members can report anything that is visible to them.
func report(tx *entity.Tx, req *pb.SendReportRequest) (*pb.SendReportResponse, error) {
	found, err := reportTarget(tx, req)
	if err != nil {
		return nil, err
	}
	about := found.About
	switch {
	case about.Accused == tx.Caller().User:
		return nil, errCannotReportSelf
	case req.Reason == 0 || pb.CaseReport_Reason_name[int32(req.Reason)] == "":
		return nil, errReportReasonRequired
	}
	if err := conversation.ValidateTextField("text", req.Text, maxReportChars); err != nil {
		return nil, err
	}
	object := objectOf(tx, found, req.Reason)
	switch may, err := entity.Ask[*pb.MaySendReportResponse](tx, &pb.MaySendReportRequest{Object: object}); {
	case err != nil:
		return nil, err
	case may.Repeated:
		return &pb.SendReportResponse{}, nil
	case may.UsedUp:
		return nil, errDailyReportLimitReached
	}
	tx.Tell(tx.Caller().Ref(), &pb.ReportSentRequest{Object: object, Report: &pb.SentReport{ConversationId: tx.Self().ID, Reason: req.Reason, Text: req.Text}})
	said := &pb.CaseReport{Reason: req.Reason}
	if req.Text != "" && (needsOperator(tx, about) || reportTextAllowed(tx, about.Accused)) {
		said.Text = req.Text
	}
	return &pb.SendReportResponse{}, fileReport(tx, found, said)
}

// reportTextAllowed reports whether the text of the caller's report is shown to moderators. It is false for banned
// or blocked non-members, who could use reports for anonymous harassment. Blocks are ignored for members,
// so that moderators cannot use blocks to identify a reporter.
func reportTextAllowed(tx *entity.Tx, accused string) bool {
	if _, here := conversation.Member(tx, tx.Caller().User); here {
		return true
	}
	readers := caseModerators(tx, accused)
	if conversation.Bans.Has(tx, pb.BanKey{User: tx.Caller().Number}) || len(readers) > entity.QueryAsks.Of(tx)/2 { // Too many moderators to check.
		return false
	}
	return len(user.WithoutBlockers(tx, readers)) == len(readers)
}

// reportTarget returns a new case and a snapshot for the reported item, or an error if the caller cannot
// see the item.
func reportTarget(tx *entity.Tx, req *pb.SendReportRequest) (*pb.QuoteReportedResponse, error) {
	switch info := conversation.Of(tx); {
	case req.Seq != 0 && req.UserId != "" || req.Seq == 0 && req.PlaceId != 0:
		return nil, entity.ErrFieldInvalid.With("seq", "is required with place_id, and cannot be combined with user_id")
	case req.PlaceId >= 1<<entity.NumberBits || req.PlaceId == tx.Self().ID:
		return nil, entity.ErrFieldInvalid.With("place_id", "must be the ID of a thread or group, or 0 for a post")
	case req.ItemId != 0 && (req.Seq == 0 || req.PlaceId != 0):
		return nil, entity.ErrFieldInvalid.With("item_id", "requires the album's seq, and cannot be combined with place_id")
	case !conversation.HasPosts(tx) || info.DissolvedAt != 0:
		return nil, conversation.ErrNotFound
	case req.Seq == 0 && req.UserId == "" && isTribe(tx):
		return copyOfTribe(tx)
	case req.Seq == 0 && req.UserId == "":
		return copyOfPage(tx)
	case req.Seq == 0:
		_, me, err := require(tx)
		if err != nil {
			return nil, err
		}
		if !membershipsOverlap(tx, me, req.UserId) {
			return nil, errTribeMemberNotFound
		}
		return &pb.QuoteReportedResponse{About: &pb.ReportCase{Kind: pb.ReportCase_PERSON, Accused: req.UserId}}, nil
	}
	found, err := reportedMessage(tx, req)
	if err != nil {
		if _, here := conversation.Member(tx, tx.Caller().User); !here {
			return nil, conversation.ErrNotFound
		}
		return nil, err
	}
	if m, _ := conversation.Member(tx, found.About.Accused); m == nil && found.About.Accused != "" { // The author is being erased.
		return nil, conversation.ErrRevoked.With(req.Seq)
	}
	return found, nil
}

// membershipsOverlap reports whether the user id is a member, or left after me joined. This stops users
// from evading reports by leaving, without revealing earlier members to non-moderators.
func membershipsOverlap(v entity.Viewer, me *pb.Member, id string) bool {
	lastRecord := func(m *pb.Member) (last uint64) {
		for key := range recordRows.Scan(v, pb.TribeRecordByMember(m.Number)) {
			last = key.Record
		}
		return last
	}
	m, here := conversation.Member(v, id)
	return here || m != nil && lastRecord(m) > lastRecord(me)
}

func reportedMessage(tx *entity.Tx, req *pb.SendReportRequest) (*pb.QuoteReportedResponse, error) {
	if req.ItemId != 0 {
		return copyOfItem(tx, pb.AlbumEntryKey{Seq: req.Seq, Id: req.ItemId})
	}
	if req.PlaceId == 0 {
		return copyOf(tx, &pb.ReportCase{Kind: pb.ReportCase_POST, Seq: req.Seq})
	}
	return entity.Ask[*pb.QuoteReportedResponse](tx, &pb.QuoteReportedRequest{ConversationId: req.PlaceId, Seq: req.Seq, TribeId: tx.Self().ID})
}

// copyOfTribe returns a case about the tribe itself. A hidden tribe can be reported only by invitees and
// by current or former members, including banned users.
func copyOfTribe(tx *entity.Tx) (*pb.QuoteReportedResponse, error) {
	info := conversation.Of(tx)
	if m, _ := conversation.Member(tx, tx.Caller().User); m == nil && info.Visibility == pb.Conversation_HIDDEN {
		theirs := entity.AskOptional[*pb.InvitationsResponse](tx, &pb.InvitationsRequest{}) // Treat an error as no invitation.
		if !slices.ContainsFunc(theirs.GetInvitations(), func(i *pb.Invitation) bool { return i.ConversationId == tx.Self().ID }) {
			return nil, conversation.ErrNotFound
		}
	}
	t, _ := conversation.Tribes.Get(tx)
	about := &pb.ReportCase{Kind: pb.ReportCase_TRIBE, Accused: conversation.Owner(tx), CoverBy: t.CoverBy}
	return profileSnapshot(about, t.Cover, info.Name, t.Description, t.Rules, strings.Join(t.Tags, ", "), t.Question, info.Announcement), nil
}

// copyOfPage returns a case about the page, with the owner's profile as the caller sees it. It needs no
// access check, because users learn a page's ID only by seeing its content.
func copyOfPage(tx *entity.Tx) (*pb.QuoteReportedResponse, error) {
	owner := conversation.Of(tx).PageOf
	if owner == "" {
		return nil, conversation.ErrNotFound
	}
	card, err := entity.Ask[*pb.CardResponse](tx, &pb.CardRequest{UserId: owner})
	if err != nil {
		return nil, err
	}
	p := card.GetPerson()
	if p == nil { // The owner is being erased.
		return nil, conversation.ErrNotFound
	}
	var avatar *pb.Image
	if p.Avatar != "" {
		avatar = &pb.Image{Media: &pb.Media{Ref: p.Avatar}}
	}
	return profileSnapshot(&pb.ReportCase{Kind: pb.ReportCase_PAGE, Accused: owner}, avatar, strings.TrimSpace(p.FirstName+" "+p.LastName), p.Username, p.Bio), nil
}

// profileSnapshot builds the snapshot for a case about a whole tribe or page: a post with an optional
// image and one paragraph per text.
func profileSnapshot(about *pb.ReportCase, image *pb.Image, texts ...string) *pb.QuoteReportedResponse {
	post := &pb.Post{Text: &pb.Text{Text: strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), "\n\n")}}
	if image != nil {
		post.Items = []*pb.Album_Item{{Type: &pb.Album_Item_Image{Image: image}}}
	}
	content := &pb.Content{Type: &pb.Content_Post{Post: post}}
	about.Refs = conversation.Files(content)
	return &pb.QuoteReportedResponse{About: about, Content: content}
}

// quote returns a snapshot of a reported message in a thread or group. With req.OfCase, it returns a
// forwarded message's current content, and can also run on a tribe or page.
func quote(v *entity.View, req *pb.QuoteReportedRequest) (*pb.QuoteReportedResponse, error) {
	if req.OfCase && conversation.MessageExists(v, req.Seq) {
		if sent := v.Event(req.Seq).Body.(*pb.MessageSent); sent.Forwarded != nil {
			return &pb.QuoteReportedResponse{Content: sent.Content}, nil
		}
	}
	if _, err := conversation.RequireReader(v); err != nil || req.TribeId == 0 || conversation.Of(v).GetParentId() != req.TribeId {
		return nil, conversation.ErrNotFound
	}
	about := &pb.ReportCase{Kind: pb.ReportCase_COMMENT, PlaceId: req.ConversationId, Seq: req.Seq, Post: conversation.Of(v).Post}
	if inTribe(v) {
		if _, here := conversation.Member(v, v.Caller().User); !here && conversation.ModeratesParentTribe(v, v.Caller().User) {
			return nil, conversation.ErrNotFound // A case would restore their access to the group's files.
		}
		about.Kind = pb.ReportCase_MESSAGE
	}
	return copyOf(v, about)
}

// copyOf fills in about from the reported message in this conversation, and returns it with a snapshot of
// the content.
func copyOf(v entity.Viewer, about *pb.ReportCase) (*pb.QuoteReportedResponse, error) {
	read := conversation.Message
	if about.Kind == pb.ReportCase_POST {
		read = conversation.Post // Allows non-members to report public posts.
	}
	event, message, err := read(v, about.Seq)
	switch {
	case err != nil:
		return nil, err
	case message.Revoked:
		return nil, conversation.ErrRevoked.With(about.Seq)
	}
	about.Accused, about.EditedAt = event.By, message.EditedAt
	if message.Forwarded != nil { // Do not copy: erasing the original author would not reach the copy.
		about.Forwarded = true
		for _, ref := range conversation.Files(message.Content) {
			about.Lent = append(about.Lent, forwardedFileHash(v, ref))
		}
		return &pb.QuoteReportedResponse{About: about}, nil
	}
	if !message.Content.GetImage().GetOnce() {
		about.Refs = conversation.Files(message.Content)
	}
	return &pb.QuoteReportedResponse{About: about, Content: message.Content}, nil
}

// forwardedFileHash returns the hash that a case stores instead of a forwarded file's ref, which would
// identify the file's owner.
func forwardedFileHash(v entity.Viewer, ref string) uint64 {
	return binary.BigEndian.Uint64(v.KeyedHash("reported files", ref))
}

// copyOfItem returns a case about an album item, with the image or video and its caption as the snapshot.
func copyOfItem(v entity.Viewer, key pb.AlbumEntryKey) (*pb.QuoteReportedResponse, error) {
	entry, err := conversation.AlbumItem(v, key)
	if err != nil {
		return nil, err
	}
	content := conversation.ContentOf(entry.Item.CloneVT())
	if video := content.GetVideo(); video != nil {
		video.Caption = entry.Caption
	} else {
		content.GetImage().Caption = entry.Caption
	}
	return &pb.QuoteReportedResponse{Content: content, About: &pb.ReportCase{
		Kind: pb.ReportCase_ALBUM_ITEM, Seq: key.Seq, ItemId: key.Id,
		Accused: conversation.Name(v, entry.By), EditedAt: entry.EditedAt, Refs: conversation.Files(content),
	}}, nil
}

// objectOf returns a keyed hash of the reported item, which deduplicates reports without identifying the
// reported user. Severe reasons hash differently, so that a user can escalate an item they have already
// reported.
func objectOf(v entity.Viewer, found *pb.QuoteReportedResponse, reason pb.CaseReport_Reason) uint64 {
	about := found.About
	what := fmt.Sprint(v.Self().ID, about.PlaceId, about.Seq, about.EditedAt)
	if about.ItemId != 0 {
		what += fmt.Sprint(" item ", about.ItemId)
	}
	if about.Seq == 0 {
		m, _ := conversation.Member(v, about.Accused)
		what = fmt.Sprint(v.Self().ID, m.GetNumber())
	}
	if about.Seq == 0 && found.Content != nil {
		what += fmt.Sprint(about.Refs, found.Content.GetPost().GetText().GetText())
	}
	if isSevere(reason) {
		what = "severe " + what
	}
	return binary.BigEndian.Uint64(v.KeyedHash("reported objects", what)) >> (64 - entity.NumberBits)
}

// The handlers below run on user entities.

func mayReport(v *entity.View, req *pb.MaySendReportRequest) (*pb.MaySendReportResponse, error) {
	quota, _ := reportQuotas.Get(v)
	return &pb.MaySendReportResponse{
		Repeated: sentReports.Has(v, pb.SentReportKey{Object: req.Object}),
		UsedUp:   user.DailyQuota(maxReports.Of(v)).Exhausted(v.Now(), quota.GetCountsUntil()),
	}, nil
}

func reported(tx *entity.Tx, req *pb.ReportSentRequest) (*pb.ReportSentResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	user.AddDataLocation(tx, entity.Conversation(tx.Self().Tenant, req.Report.ConversationId))
	quota, row := reportQuotas.Edit(tx), req.Report.CloneVT()
	quota.CountsUntil, row.At = user.DailyQuota(maxReports.Of(tx)).Use(tx.Now(), quota.CountsUntil), tx.Now().UnixMilli()
	reportQuotas.Put(tx, quota)
	sentReports.Put(tx, pb.SentReportKey{Object: req.Object}, row)
	return &pb.ReportSentResponse{}, nil
}

func notify(tx *entity.Tx, req *pb.NotifyRemovalRequest) (*pb.NotifyRemovalResponse, error) {
	if !user.Accounts.Has(tx) {
		return &pb.NotifyRemovalResponse{}, nil
	}
	var keys []pb.RemovalNoticeKey
	for key := range notices.Scan(tx, nil) {
		keys = append(keys, key)
	}
	for _, key := range keys[:max(0, len(keys)+1-maxNotices)] {
		notices.Delete(tx, key)
	}
	row := req.Notice.CloneVT()
	row.At = tx.Now().UnixMilli()
	if !maySeeReason(tx) {
		row.Reason = ""
	}
	notices.Put(tx, pb.RemovalNoticeKey{Notice: tx.Emit(&pb.ContentRemoved{Notice: row})}, row)
	return &pb.NotifyRemovalResponse{}, nil
}

// maySeeReason reports whether this user is shown the moderator's reason for a removal. The reason is free
// text, and anyone can become a moderator by creating a tribe, so it must respect blocks and the contact
// rules for minors.
func maySeeReason(tx *entity.Tx) bool {
	by := tx.Caller()
	if user.IsMinor(tx) && !by.IsTenant() {
		return user.May(tx, user.Requester{Caller: by}, pb.PrivacyAction_SEND_MESSAGE).Allowed
	}
	return !user.HasBlocked(tx, by)
}

func listNotices(v *entity.View, _ *pb.RemovalNoticesRequest) (*pb.RemovalNoticesResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.RemovalNoticesResponse{}
	for _, row := range notices.ScanBefore(v, pb.RemovalNoticeKey{Notice: math.MaxUint64}) {
		resp.Notices = append(resp.Notices, row)
	}
	return resp, nil
}
