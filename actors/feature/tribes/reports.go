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
	// maxReportChars bounds the text of a report, as in Telegram.
	maxReportChars = 1024
	// maxNotices bounds the notices of one person, so that all fit into one reply.
	maxNotices = 40
)

var (
	maxReports = policy.NewInt("max_reports_per_day", 50, policy.Setting[int]{Unit: "reports", Min: 1, Max: 200,
		About: "bounds what one person can report in tribes and on pages in a day. 50: enough for a wave of spam."})
	reportTTL = policy.NewDuration("report_ttl", 30*day, policy.Setting[time.Duration]{Min: day, Max: 180 * day,
		About: "is how long a report waits for the moderators of a tribe or for you, how long its sender cannot repeat it, and how long " +
			"an author can read why something of theirs was removed. 30 d: a copy of what its author has deleted must not stay for long."})
)

var (
	sentReports  = entity.TableBy[pb.SentReportKey]()
	reportQuotas = entity.OneRow[pb.ReportQuota]()
	notices      = entity.TableBy[pb.RemovalNoticeKey]()
)

// report runs on the tribe or the page. Strangers can report, too, what it shows to them.
func report(tx *entity.Tx, req *pb.SendReportRequest) (*pb.SendReportResponse, error) {
	found, err := reportTarget(tx, req)
	if err != nil {
		return nil, err
	}
	about := found.About
	switch {
	case about.Accused == tx.Caller().User:
		return nil, entity.Errorf(entity.Invalid, "you cannot report yourself")
	case req.Reason == 0 || pb.CaseReport_Reason_name[int32(req.Reason)] == "":
		return nil, entity.Errorf(entity.Invalid, "a report needs a reason")
	}
	if err := conversation.ValidateTextField("the text of a report", req.Text, maxReportChars); err != nil {
		return nil, err
	}
	object := objectOf(tx, found, req.Reason)
	switch may, err := entity.Ask[*pb.MaySendReportResponse](tx, &pb.MaySendReportRequest{Object: object}); {
	case err != nil:
		return nil, err
	case may.Repeated:
		return &pb.SendReportResponse{}, nil
	case may.UsedUp:
		return nil, entity.Errorf(entity.TooLarge, "you have reported a lot today; try again later")
	}
	tx.Tell(tx.Caller().Ref(), &pb.ReportSentRequest{Object: object, Report: &pb.SentReport{ConversationId: tx.Self().ID, Reason: req.Reason, Text: req.Text}})
	said := &pb.CaseReport{Reason: req.Reason}
	if req.Text != "" && (needsOperator(tx, about) || mayWrite(tx, about.Accused)) {
		said.Text = req.Text
	}
	return &pb.SendReportResponse{}, fileReport(tx, found, said)
}

// mayWrite reports whether the caller's text reaches the moderators: who was banned or blocked could go on writing to them,
// without a name. A block does not count for a member, or moderators could find out with blocks who reports.
func mayWrite(tx *entity.Tx, accused string) bool {
	if _, here := conversation.Member(tx, tx.Caller().User); here {
		return true
	}
	readers := caseModerators(tx, accused)
	if conversation.Bans.Has(tx, pb.BanKey{User: tx.Caller().Number}) || len(readers) > entity.QueryAsks.Of(tx)/2 { // Not all could be asked.
		return false
	}
	return len(user.WithoutBlockers(tx, readers)) == len(readers)
}

// reportTarget returns what a report is about, if the caller can see it.
func reportTarget(tx *entity.Tx, req *pb.SendReportRequest) (*pb.QuoteReportedResponse, error) {
	switch info := conversation.Of(tx); {
	case req.Seq != 0 && req.UserId != "" || req.Seq == 0 && req.PlaceId != 0:
		return nil, entity.Errorf(entity.Invalid, "report either a message, by its seq, or a member, by their user_id")
	case req.PlaceId >= 1<<entity.NumberBits || req.PlaceId == tx.Self().ID:
		return nil, entity.Errorf(entity.Invalid, "place_id must be the id of a thread or a group, or 0 for a post")
	case req.ItemId != 0 && (req.Seq == 0 || req.PlaceId != 0):
		return nil, entity.Errorf(entity.Invalid, "item_id needs the seq of an album, and no place_id")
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
			return nil, entity.Errorf(entity.NotFound, "this person is not a member of this tribe")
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
	if m, _ := conversation.Member(tx, found.About.Accused); m == nil && found.About.Accused != "" { // They are being erased.
		return nil, conversation.ErrRevoked.With(req.Seq)
	}
	return found, nil
}

// membershipsOverlap reports whether somebody is a member, or has left since another came: otherwise people would leave just in time.
// Who was here before is only for moderators to know.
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

// copyOfTribe returns a case about the tribe, for somebody who knows of it. Who was banned may have most to say.
func copyOfTribe(tx *entity.Tx) (*pb.QuoteReportedResponse, error) {
	info := conversation.Of(tx)
	if m, _ := conversation.Member(tx, tx.Caller().User); m == nil && info.Visibility == pb.Conversation_HIDDEN {
		theirs, _ := entity.Ask[*pb.InvitationsResponse](tx, &pb.InvitationsRequest{}) // Without an answer there is none.
		if !slices.ContainsFunc(theirs.GetInvitations(), func(i *pb.Invitation) bool { return i.ConversationId == tx.Self().ID }) {
			return nil, conversation.ErrNotFound
		}
	}
	t, _ := conversation.Tribes.Get(tx)
	about := &pb.ReportCase{Kind: pb.ReportCase_TRIBE, Accused: conversation.Owner(tx), CoverBy: t.CoverBy}
	return profileSnapshot(about, t.Cover, info.Name, t.Description, t.Rules, strings.Join(t.Tags, ", "), t.Question, info.Announcement), nil
}

// copyOfPage returns a case about the page, with what the caller sees of its owner. Only those learn its id who are shown something of it.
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
	if p == nil { // They are being erased.
		return nil, conversation.ErrNotFound
	}
	var avatar *pb.Image
	if p.Avatar != "" {
		avatar = &pb.Image{Media: &pb.Media{Ref: p.Avatar}}
	}
	return profileSnapshot(&pb.ReportCase{Kind: pb.ReportCase_PAGE, Accused: owner}, avatar, strings.TrimSpace(p.FirstName+" "+p.LastName), p.Username, p.Bio), nil
}

// profileSnapshot completes a case about a whole tribe or page. Its copy is a post with an image, which may be nil, and a paragraph for each text.
func profileSnapshot(about *pb.ReportCase, image *pb.Image, texts ...string) *pb.QuoteReportedResponse {
	post := &pb.Post{Text: &pb.Text{Text: strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), "\n\n")}}
	if image != nil {
		post.Items = []*pb.Album_Item{{Type: &pb.Album_Item_Image{Image: image}}}
	}
	content := &pb.Content{Type: &pb.Content_Post{Post: post}}
	about.Refs = conversation.Files(content)
	return &pb.QuoteReportedResponse{About: about, Content: content}
}

// quote runs on a thread or a group. For a case it also runs on the tribe or the page.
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
			return nil, conversation.ErrNotFound // The case would give them files that they can no longer fetch.
		}
		about.Kind = pb.ReportCase_MESSAGE
	}
	return copyOf(v, about)
}

// copyOf completes a case about a message of this conversation.
func copyOf(v entity.Viewer, about *pb.ReportCase) (*pb.QuoteReportedResponse, error) {
	read := conversation.Message
	if about.Kind == pb.ReportCase_POST {
		read = conversation.Post // Also for strangers.
	}
	event, message, err := read(v, about.Seq)
	switch {
	case err != nil:
		return nil, err
	case message.Revoked:
		return nil, conversation.ErrRevoked.With(about.Seq)
	}
	about.Accused, about.EditedAt = event.By, message.EditedAt
	if message.Forwarded != nil { // A copy of it would outlive the erasure of its real author, who has never been here.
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

// forwardedFileHash returns what a case has in place of the ref of a forwarded file, which would lead to its owner.
func forwardedFileHash(v entity.Viewer, ref string) uint64 {
	return binary.BigEndian.Uint64(v.KeyedHash("reported files", ref))
}

// copyOfItem returns a case about an item of an album. Its copy is an image or a video with its caption.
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

// objectOf returns a number for what a case is about. The reporter's row has only that, so it names nobody.
// A severe reason makes another one, so that it reaches the operator also after a lighter report.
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

// The rest runs on users.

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

// maySeeReason reports whether the user is shown the caller's reason. It is a moderator's own words to one person, and anybody can
// found a tribe. So it must not be a way around a block, or to a minor.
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
