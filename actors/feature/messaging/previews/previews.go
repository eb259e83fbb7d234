// Package previews adds and removes the link previews of sent messages, and stores each user's opt-out.
// internal/service/previews fetches the pages.
//
// The sender attaches a preview. A consumer that added previews after sending would have to read every message, and
// the sender could not decline one first.
package previews

import (
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature implements the Previews service, except Fetch.
var Feature = entity.Feature{Name: "previews", Parts: []entity.Part{
	entity.Command(set),
	entity.Query(settings),
	entity.Command(setEnabled),
}}

// attachWindow is how long after sending or editing a message its author can add a preview. It is short
// because the client supplies the preview, and the message is not marked as edited.
const attachWindow = time.Minute

var available = policy.NewBool("link_previews", true, policy.Setting[bool]{
	About: "lets the server fetch the pages that users link to, in order to create previews."})

var optOuts = entity.OneRow[pb.PreviewOptOut]()

func set(tx *entity.Tx, req *pb.SetPreviewRequest) (*pb.SetPreviewResponse, error) {
	if _, err := conversation.RequireSender(tx); err != nil {
		return nil, err
	}
	message, sent, err := conversation.Message(tx, req.Seq)
	switch {
	case err != nil:
		return nil, err
	case sent.Revoked:
		return nil, conversation.ErrRevoked.With(req.Seq)
	case !conversation.IsAuthor(tx, message), sent.System, sent.Forwarded != nil, sent.ViaBot != "",
		sent.Content.GetText() == nil, !conversation.Sendable(tx, sent.Content):
		return nil, errLinkPreviewNotChangeable
	case req.Preview != nil && tx.Now().Sub(tx.EventTime(message)) > attachWindow && tx.Now().Sub(time.UnixMilli(sent.EditedAt)) > attachWindow:
		return nil, errLinkPreviewTooLate
	}
	content := sent.Content.CloneVT()
	content.GetText().Preview = req.Preview
	if content, err = conversation.AcceptContent(tx, content, sent.Content); err != nil {
		return nil, err
	}
	return &pb.SetPreviewResponse{Seq: conversation.ReplaceContent(tx, message, content, sent.EditedAt)}, nil
}

func settings(v *entity.View, _ *pb.PreviewSettingsRequest) (*pb.PreviewSettingsResponse, error) {
	return &pb.PreviewSettingsResponse{Available: available.Of(v), Enabled: available.Of(v) && !optOuts.Has(v)}, nil
}

func setEnabled(tx *entity.Tx, req *pb.SetPreviewsEnabledRequest) (*pb.SetPreviewsEnabledResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if req.Enabled {
		optOuts.Delete(tx)
	} else {
		optOuts.Put(tx, &pb.PreviewOptOut{PreviewsOff: true})
	}
	return &pb.SetPreviewsEnabledResponse{}, nil
}
