package messages

import (
	"cmp"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// clearedBatch limits the cleared messages that one Step checks. Each check reads up to four rows.
const clearedBatch = 100

func clearHistory(tx *entity.Tx, req *pb.ClearHistoryRequest) (*pb.ClearHistoryResponse, error) {
	me, err := conversation.RequireReader(tx)
	if err != nil {
		return nil, err
	}
	if conversation.HasPosts(tx) || conversation.IsThread(tx) || conversation.Of(tx).Type == pb.Conversation_ROOM {
		return nil, errClearHistoryUnsupported
	}
	conversation.ClearOwnHistory(tx, me, cmp.Or(req.Through, tx.Head().Seq), req.DeleteChat)
	return &pb.ClearHistoryResponse{}, nil
}

func eraseClearedPage(tx *entity.Tx, req *pb.EraseClearedPageRequest) (*pb.EraseClearedPageResponse, error) {
	var seqs []uint64
	tx.MessagesAfter(req.After, func(e *entity.Event) bool {
		if e.Seq <= req.Through {
			seqs = append(seqs, e.Seq)
		}
		return e.Seq < req.Through && len(seqs) < clearedBatch
	})
	erased := 0
	for i, seq := range seqs {
		if conversation.ClearedByAll(tx, seq) && conversation.MessageExists(tx, seq) {
			eraseDeletedByAll(tx, seq)
			erased++
		}
		if erased == conversation.RevokeBatch || i+1 == clearedBatch {
			tx.Continue(&pb.EraseClearedPageRequest{After: seq, Through: req.Through})
			break
		}
	}
	return &pb.EraseClearedPageResponse{}, nil
}

// eraseDeletedByAll erases a message that every member has deleted for themselves. Its forwarded copies remain.
// The event lets other features clean up their rows.
func eraseDeletedByAll(tx *entity.Tx, seq uint64) {
	conversation.MarkDeletedByAll(tx, seq)
	tx.Rewrite(seq, &pb.MessageSent{Revoked: true})
	tx.EmitAnonymous(&pb.MessageRevoked{Seq: seq})
}
