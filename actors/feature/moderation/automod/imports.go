package automod

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// The spam rules treat the messages that a user imports as if that user sent them when strangers gain access.

// importedBatch limits the imported messages that one Step submits. Each costs a tell.
const importedBatch = 100

func onImported(tx *entity.Tx, sent *pb.MessageSent, _ *pb.ImportMessage) bool {
	if mayReachStrangers(tx) {
		requestCheck(tx, tx.Head().Message, sent)
	}
	return true
}

// onGroupChanged starts to check a user's import when its group becomes public.
func onGroupChanged(tx *entity.Tx, _ *pb.GroupChanged) error {
	if info := conversation.Of(tx); info.PublicFrom == tx.Head().Seq && conversation.Importer(tx) != "" && spamDetection.Of(tx) {
		tx.TellAtAnonymous(nil, tx.Now(), &pb.CheckImportedSpamRequest{Before: info.ImportState.Seq + 1})
	}
	return nil
}

func checkImported(tx *entity.Tx, req *pb.CheckImportedSpamRequest) (*pb.CheckImportedSpamResponse, error) {
	importer := conversation.Importer(tx)
	if importer == "" || !mayReachStrangers(tx) {
		return &pb.CheckImportedSpamResponse{}, nil
	}
	var batch []*entity.Event
	tx.MessagesBefore(req.Before, func(e *entity.Event) bool {
		batch = append(batch, e)
		return len(batch) < importedBatch
	})
	tx.As(tx.Person(importer), func() {
		for _, e := range batch {
			sent, _ := e.Body.(*pb.MessageSent)
			requestCheck(tx, e.Seq, sent)
		}
	})
	if len(batch) == importedBatch {
		tx.TellAtAnonymous(nil, tx.Soon(), &pb.CheckImportedSpamRequest{Before: batch[len(batch)-1].Seq})
	}
	return &pb.CheckImportedSpamResponse{}, nil
}
