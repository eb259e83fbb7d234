// Package reports lets users report anything that they can see. It collects the evidence with the reporter's
// rights and files it in a case, which package cases manages from then on.
//
// quote.go copies content that the server stores, and supplied.go accepts content that only the reporter has.
// moderators.go notifies a tribe's moderators, and removal.go deletes content.
package reports

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// Feature implements the Reports service and the outcome REMOVE.
var Feature = entity.Feature{Name: "reports", Parts: []entity.Part{
	entity.Command(send),
	entity.Query(quote),
	entity.Command(route),
	entity.Before(beforeUpdateTribeQueue),

	trust.DefineOutcome(pb.CaseDecision_REMOVE, trust.Outcome{
		Kinds: []pb.Case_Kind{pb.Case_REPORT}, ForTribes: true, Offered: isRemovable, Apply: applyRemoval,
	}),
	entity.Command(remove),
	entity.Command(logRemoval),
	entity.Before(beforeRevoke),
}}

const (
	// maxTextChars limits the text of a report. It matches Telegram's limit.
	maxTextChars = 1024
	// maxEarlier limits the earlier messages in a report, to disclose little of a private chat.
	maxEarlier = 5
)

var maxReports = policy.NewInt("max_reports_per_day", 50, policy.Setting[int]{Unit: "reports", Min: 1, Max: 200,
	About: "limits the number of abuse reports that a user can send per day."})

var quotas = entity.OneRow[pb.ReportQuota]()

// send runs on the reporter's entity, because a report need not involve a conversation.
func send(tx *entity.Tx, req *pb.SendReportRequest) (*pb.SendReportResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	if err := validate(req); err != nil {
		return nil, err
	}
	collect := collectFromConversation
	if req.UserId != "" {
		collect = collectAboutUser
	}
	report, err := collect(tx, req)
	if err != nil {
		return nil, err
	}
	attachments, err := trust.Attachments(tx, req.Attachments)
	if err != nil {
		return nil, err
	}
	if err := spendQuota(tx); err != nil {
		return nil, err
	}
	user.LogSecurityEvent(tx, &pb.SecurityEntry{What: pb.SecurityEntry_REPORT_SENT})
	report.Report = &pb.CaseEntry{Author: tx.Caller().User, Reason: req.Reason, Text: req.Text, Attachments: attachments}
	report.ForStaff = report.ForStaff || len(attachments) > 0
	if report.TribeId != 0 {
		tx.Tell(entity.Conversation(tx.Self().Tenant, report.TribeId), &pb.RouteReportRequest{Report: report})
	} else {
		trust.Report(tx, report)
	}
	return &pb.SendReportResponse{}, nil
}

func validate(req *pb.SendReportRequest) error {
	switch {
	case req.Reason == 0 || pb.Case_Reason_name[int32(req.Reason)] == "":
		return errReportReasonRequired
	case req.ConversationId == 0 && req.UserId == "":
		return entity.ErrFieldInvalid.With("conversation_id", "or user_id is required")
	case req.Seq != 0 && req.UserId != "":
		return entity.ErrFieldInvalid.With("seq", "cannot be combined with user_id")
	case req.ItemId != 0 && req.Seq == 0:
		return entity.ErrFieldInvalid.With("item_id", "requires the album's seq")
	case req.RoomMessage != nil && (req.UserId == "" || req.ConversationId == 0 || len(req.Decrypted) > 0):
		return entity.ErrFieldInvalid.With("room_message", "requires conversation_id and user_id, and cannot be combined with decrypted")
	}
	if err := validateDecrypted(req.Decrypted); err != nil {
		return err
	}
	return conversation.ValidateTextField("text", req.Text, maxTextChars)
}

// collectFromConversation returns a report about a conversation or an item that it stores.
func collectFromConversation(tx *entity.Tx, req *pb.SendReportRequest) (*pb.FileReportRequest, error) {
	ask := &pb.QuoteReportedRequest{ConversationId: req.ConversationId, Seq: req.Seq, ItemId: req.ItemId, Link: req.Link, IncludeEarlier: req.IncludeEarlier}
	for _, m := range req.Decrypted {
		ask.EncryptedSeqs = append(ask.EncryptedSeqs, m.Seq)
	}
	quoted, err := entity.Ask[*pb.QuoteReportedResponse](tx, ask)
	if err != nil {
		return nil, err
	}
	report := proto.CloneOf(quoted.Report)
	switch {
	case report.About == tx.Caller().User:
		return nil, errCannotReportSelf
	case len(quoted.Encrypted) != len(req.Decrypted):
		return nil, entity.ErrFieldInvalid.With("decrypted", "applies only to encrypted messages")
	case len(req.Decrypted) > 0:
		report.Evidence, err = decryptedEvidence(tx, req.Decrypted, quoted.Encrypted)
	case report.Subject.Type == pb.CaseSubject_PAGE:
		report.Evidence, err = profileEvidence(tx, report.About, 0)
	}
	return report, err
}

// collectAboutUser returns a report about a user, or about a message of theirs that the server does not store.
func collectAboutUser(tx *entity.Tx, req *pb.SendReportRequest) (*pb.FileReportRequest, error) {
	if req.UserId == tx.Caller().User {
		return nil, errCannotReportSelf
	}
	if _, err := user.RequireOther(tx, req.UserId); err != nil {
		return nil, err
	}
	profile, err := profileEvidence(tx, req.UserId, req.ConversationId)
	switch {
	case err != nil:
		return nil, err
	case req.RoomMessage != nil:
		return roomMessageReport(tx, req)
	case len(req.Decrypted) > 0:
		return secretChatReport(tx, req)
	}
	report := &pb.FileReportRequest{Subject: &pb.CaseSubject{Type: pb.CaseSubject_USER}, About: req.UserId, Evidence: profile}
	if id := req.ConversationId; id != 0 && req.Reason != pb.Case_FALSE_AGE {
		if entity.AskOptional[*pb.GetTribeResponse](tx, &pb.GetTribeRequest{ConversationId: id}).GetRole() != 0 {
			report.Subject.ConversationId, report.TribeId = id, id
		}
	}
	return report, nil
}

// profileEvidence copies a profile as the reporter sees it in the conversation via, which may be 0. The copy is
// only for staff, because its owner may hide parts of it from a tribe's moderators.
func profileEvidence(tx *entity.Tx, id string, via uint64) ([]*pb.CaseEntry, error) {
	card := user.Cards(&tx.View, []user.CardQuery{{UserID: id, Via: via}})[0]
	p := card.Reply
	switch {
	case card.Err != nil:
		return nil, card.Err
	case p.Gone:
		return nil, user.ErrNotFound.With(id)
	}
	content := description(p.Avatar, strings.TrimSpace(p.FirstName+" "+p.LastName), p.Username, p.Bio)
	return []*pb.CaseEntry{{Author: id, StaffOnly: true, Evidence: &pb.Evidence{Content: content}}}, nil
}

// description returns a post with an optional image, and one paragraph for each text.
func description(imageRef string, texts ...string) *pb.Content {
	texts = slices.DeleteFunc(texts, func(text string) bool { return text == "" })
	post := &pb.Post{Text: &pb.Text{Text: strings.Join(texts, "\n\n")}}
	if imageRef != "" {
		post.Items = []*pb.Album_Item{{Type: &pb.Album_Item_Image{Image: &pb.Image{Media: &pb.Media{Ref: imageRef}}}}}
	}
	return &pb.Content{Type: &pb.Content_Post{Post: post}}
}

func spendQuota(tx *entity.Tx) error {
	quota := user.DailyQuota(maxReports.Of(tx))
	row := quotas.Edit(tx)
	if quota.Exhausted(tx.Now(), row.CountsUntil) {
		return errDailyReportLimitReached
	}
	row.CountsUntil = quota.Use(tx.Now(), row.CountsUntil)
	quotas.Put(tx, row)
	return nil
}
