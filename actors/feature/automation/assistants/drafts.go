package assistants

import (
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A bot has one draft in a conversation. It is a stream that never becomes a message, because the bot sends its own.
// See https://core.telegram.org/bots/api#sendmessagedraft.

// stoppedDraftTime is how long a stopped draft stays open, so that calls which were under way do not start another.
const stoppedDraftTime = 2 * time.Second

func sendDraft(tx *entity.Tx, req *pb.SendBotDraftRequest) (*pb.SendBotDraftResponse, error) {
	me, err := requireWriter(tx)
	if err != nil {
		return nil, err
	}
	if err := conversation.ValidateDraft(tx, req.Text.GetText(), req.Text.GetEntities()); err != nil {
		return nil, err
	}
	id, draft := draftOf(tx, me)
	switch {
	case draft != nil && draft.Ending != 0 && draft.DraftId == req.DraftId:
		return &pb.SendBotDraftResponse{}, nil
	case draft == nil || draft.Ending != 0:
		endDraft(tx)
		if id, err = openStream(tx, &pb.OpenAnswer{Writer: byBot, Author: me.Number, DraftId: req.DraftId, CanStop: req.CanStop}); err != nil {
			return nil, err
		}
	case draft.DraftId != req.DraftId: // It continues the same stream, so that a bot cannot flood the log.
		draft = proto.CloneOf(draft)
		draft.DraftId = req.DraftId
		openAnswers.Put(tx, pb.OpenAnswerKey{Seq: id}, draft)
	}
	return &pb.SendBotDraftResponse{}, replaceText(tx, id, req.Text)
}

// draftOf returns a bot's draft, or nil.
func draftOf(v entity.Viewer, bot *pb.Member) (id uint64, _ *pb.OpenAnswer) {
	for key, a := range openAnswers.Scan(v, nil) {
		if a.Writer == byBot && a.Author == bot.GetNumber() {
			return key.Seq, a
		}
	}
	return 0, nil
}

// endDraft closes the calling bot's draft, if it has one.
func endDraft(tx *entity.Tx) {
	me, _ := conversation.Member(tx, tx.Caller().User)
	if id, draft := draftOf(tx, me); draft != nil {
		closeAnswer(tx, id, 0)
	}
}

// stopDraft tells a bot that a reader has stopped its draft.
func stopDraft(tx *entity.Tx, id uint64) {
	if !setEnding(tx, id, pb.Generated_STOPPED) {
		return
	}
	scheduleCheck(tx, id, stoppedDraftTime)
	if a, _ := openAnswers.Get(tx, pb.OpenAnswerKey{Seq: id}); canStillWrite(tx, a) {
		conversation.NotifyBot(tx, writerOf(tx, a).Number, &pb.BotUpdate{Kind: pb.BotUpdate_STOPPED_MESSAGE_GENERATION, DraftId: a.DraftId})
	}
}
