package messages

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// readFileSource returns the message from which a bot takes another user's files, or nil if the request needs
// none. Reusing a file counts as forwarding its message, so that it cannot bypass protection or deletion.
func readFileSource(tx *entity.Tx, req *pb.SendRequest) (*pb.ForwardedMessage, error) {
	from := req.FileSource
	if from == nil || !entity.IsBot(tx.Caller().User) || !hasForeignFiles(tx, req.Content) {
		return nil, nil
	}
	found, err := fetchOriginals(tx, &pb.ReadForForwardRequest{ConversationId: from.ConversationId, Seqs: []uint64{from.Seq}})
	if err != nil {
		return nil, err
	}
	_, err = conversation.Copy(tx, found.Messages[0].Content)
	return found.Messages[0], err
}

// hasForeignFiles reports whether c contains a file that is neither the caller's nor a sticker from a pack.
func hasForeignFiles(tx *entity.Tx, c *pb.Content) bool {
	return slices.ContainsFunc(conversation.Files(c), func(ref string) bool {
		owner, _ := conversation.ParseFileRef(tx, ref)
		return owner != tx.Caller().Number && (c.GetSticker() == nil || conversation.FindSticker(tx, ref) == nil)
	})
}

// recordFileSource registers the message at seq as a copy of source.
func recordFileSource(tx *entity.Tx, seq uint64, source *pb.ForwardedMessage) {
	copiedFrom.Put(tx, pb.ForwardedFromKey{Seq: seq}, &pb.ForwardedFrom{ConversationId: source.ConversationId, Seq: source.Seq})
	tellConversation(tx, source.ConversationId, &pb.RecordCopiesRequest{
		Seqs: []uint64{source.Seq}, Copies: []*pb.ForwardedCopy{{ConversationId: tx.Self().ID, Seq: seq}},
	})
}
