package trust

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// The functions in this file run on a tribe or a page.

// RouteReport is like Report, but chooses the reviewers. A tribe's moderators review the report, or staff if
// there are none. Staff also review reports about the owner, who appoints the moderators, and false ages.
func RouteReport(tx *entity.Tx, req *pb.FileReportRequest) {
	req = proto.CloneOf(req)
	moderators := slices.DeleteFunc(TribeModerators(tx), func(m *pb.Member) bool { return m.UserId == req.About })
	if reported, _ := conversation.Member(tx, req.About); len(moderators) == 0 || reported == nil && req.Subject.Type == pb.CaseSubject_USER {
		req.TribeId = 0
		req.Report.StaffOnly = true
	} else {
		req.TribeId = tx.Self().ID
		req.ForStaff = req.ForStaff || req.About == conversation.Owner(tx) || req.Report.Reason == pb.Case_FALSE_AGE
		if req.Report.Author != "" && req.Report.Text != "" && !mayWriteTo(tx, moderators) {
			req.Report.StaffOnly = true
		}
	}
	Report(tx, req)
}

// mayWriteTo reports whether moderators receive the text of the caller's report. It is false for banned or
// blocked non-members, who could use reports for anonymous harassment. Blocks are ignored for members, so that
// moderators cannot use blocks to identify a reporter.
func mayWriteTo(v entity.Viewer, moderators []*pb.Member) bool {
	if _, member := conversation.Member(v, v.Caller().User); member {
		return true
	}
	if conversation.Bans.Has(v, pb.BanKey{User: v.Caller().Number}) || len(moderators) > entity.QueryAsks.Of(v)/2 { // Too many to check.
		return false
	}
	return len(user.WithoutBlockers(v, moderators)) == len(moderators)
}

// TribeModerators returns the members who review a tribe's cases. Pages and dissolved tribes have none.
func TribeModerators(v entity.Viewer) (moderators []*pb.Member) {
	if info := conversation.Of(v); info.GetType() != pb.Conversation_TRIBE || info.DissolvedAt != 0 {
		return nil
	}
	for m := range conversation.Moderators(v) {
		if conversation.Can(v, m, pb.Right_DELETE_MESSAGES) {
			moderators = append(moderators, m)
		}
	}
	return moderators
}

// RequireTribeModerator returns an error unless the conversation is a tribe whose cases the caller may review.
// A server key may, even after the tribe is dissolved.
func RequireTribeModerator(v entity.Viewer) error {
	switch {
	case conversation.Of(v).GetType() != pb.Conversation_TRIBE:
		return conversation.ErrNotFound
	case v.Caller().IsTenant():
		return nil
	}
	_, err := conversation.Require(v, pb.Right_DELETE_MESSAGES)
	return err
}

// AlbumItemReport returns a report about an album item, with the image or video and its caption as evidence.
// The caller must set its Report field.
func AlbumItemReport(v entity.Viewer, key pb.AlbumEntryKey, item *pb.AlbumEntry) *pb.FileReportRequest {
	content := conversation.ContentOf(item.Item.CloneVT())
	uploader := conversation.Name(v, item.By)
	if video := content.GetVideo(); video != nil {
		video.Caption = item.Caption
	} else {
		content.GetImage().Caption = item.Caption
	}
	return &pb.FileReportRequest{
		Subject:  &pb.CaseSubject{Type: pb.CaseSubject_ALBUM_ITEM, ConversationId: v.Self().ID, Seq: key.Seq, ItemId: key.Id, EditedAt: item.EditedAt},
		About:    uploader,
		TribeId:  v.Self().ID,
		Evidence: []*pb.CaseEntry{{Author: uploader, Evidence: &pb.Evidence{Content: content, SentAt: item.At}}},
	}
}
