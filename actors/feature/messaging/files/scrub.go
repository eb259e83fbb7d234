package files

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// A message holds its files' names and blurred previews. When a user deletes a file that is in use, these must go too.
// The owner does not know which messages have the file, so it tells all its conversations.

// announceBatch limits the rows that one Step scans for the owner's conversations.
const announceBatch = 200

func announceDeleted(tx *entity.Tx, req *pb.AnnounceDeletedFileRequest) (*pb.ScrubFileResponse, error) {
	account, _ := user.Accounts.Get(tx)
	places, next := tx.RelatedEntities(account.GetUserId(), req.After, announceBatch)
	for _, to := range places {
		if to.Kind == pb.Kind_CONVERSATION {
			tx.Tell(to, &pb.ScrubFileRequest{Ref: req.Ref})
		}
	}
	if next != nil {
		tx.Continue(&pb.AnnounceDeletedFileRequest{Ref: req.Ref, After: next})
	}
	return &pb.ScrubFileResponse{}, nil
}

// scrub rewrites messages without an event, like an erasure of their author's name. Other features remove the file from
// their own rows in a hook.
func scrub(tx *entity.Tx, req *pb.ScrubFileRequest) (*pb.ScrubFileResponse, error) {
	if owner, _ := parseRef(tx, req.Ref); !senders.Has(tx, pb.FileSenderKey{User: owner}) {
		return &pb.ScrubFileResponse{}, nil
	}
	var seqs []uint64
	looked := 0
	for key, row := range attached.ScanAfter(tx, nil, pb.MessageFilesKey{Seq: req.After}) {
		if slices.Contains(row.Refs, req.Ref) && conversation.MessageExists(tx, key.Seq) {
			seqs = append(seqs, key.Seq)
		}
		looked++
		if looked == scanBatch || len(seqs) == conversation.RevokeBatch {
			tx.Continue(&pb.ScrubFileRequest{Ref: req.Ref, After: key.Seq})
			break
		}
	}
	for _, seq := range seqs {
		sent := tx.Event(seq).Body.(*pb.MessageSent).CloneVT()
		if conversation.ScrubFile(sent.Content, req.Ref) {
			tx.Rewrite(seq, sent)
		}
	}
	return &pb.ScrubFileResponse{}, nil
}
