package assistants

import (
	"slices"
	"strconv"
	"strings"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// scanBatch bounds the receipts at which one Step looks for an erased person, and eraseBatch those that it changes.
const scanBatch, eraseBatch = 100, 10

func receipt(v *entity.View, req *pb.AnswerReceiptRequest) (*pb.AnswerReceipt, error) {
	if _, err := readable(v, req.Seq); err != nil {
		return nil, err
	}
	r := receipts.Edit(v, pb.AnswerReceiptKey{Seq: req.Seq})
	if me, _ := conversation.Member(v, v.Caller().User); me.GetNumber() != r.Asker {
		if len(r.Fields) == 0 { // That only reviewers have got a question would say why it was refused.
			return &pb.AnswerReceipt{}, nil
		}
		r.Grants = nil
		depersonalize(r)
		hideSources(v, req.Seq, r)
	}
	r.Asker, r.Authors = 0, nil
	return r, nil
}

// quoted returns those whose words an answer may repeat. The asker is one of them.
func quoted(v entity.Viewer, seq uint64) []*pb.QuotedAuthor {
	r, ok := receipts.Get(v, pb.AnswerReceiptKey{Seq: seq})
	if !ok {
		return nil
	}
	return append([]*pb.QuotedAuthor{{ConversationId: v.Self().ID, Member: r.Asker}}, r.Authors...)
}

// depersonalize takes from a receipt what it says about the asker, or about what people have decided about them.
func depersonalize(r *pb.AnswerReceipt) {
	r.LeftOut = 0
	r.Fields = slices.DeleteFunc(r.Fields, func(f pb.AnswerReceipt_Field) bool { return f == pb.AnswerReceipt_IS_MINOR })
}

// hideSources empties the sources that the answer does not cite and that the caller has not written. The gaps in a whole list
// would show who has blocked the asker, or is a minor.
func hideSources(v *entity.View, seq uint64, r *pb.AnswerReceipt) {
	text := textAt(v, seq)
	if text == "" && !openAnswers.Has(v, pb.OpenAnswerKey{Seq: seq}) {
		text = conversation.PlainText(v.Event(seq).Body.(*pb.MessageSent).Content)
	}
	cited := citations(text)
	for i, s := range r.Sources {
		if cited[i+1] {
			continue
		}
		if e := v.Event(s.Seq); s.ConversationId != v.Self().ID || e == nil || e.By != v.Caller().User {
			r.Sources[i] = &pb.AnswerSource{}
		}
	}
}

// citations returns the numbers that a text has in brackets, as in [3] and [1, 2].
func citations(text string) map[int]bool {
	cited := map[int]bool{}
	for _, after := range strings.Split(text, "[")[1:] {
		if list, _, closed := strings.Cut(after, "]"); closed {
			for number := range strings.SplitSeq(list, ",") {
				if n, err := strconv.Atoi(strings.TrimSpace(number)); err == nil {
					cited[n] = true
				}
			}
		}
	}
	return cited
}

// beforeForgetPerson looks for the answers to an erased person in a group. A talk goes with them as a whole.
func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	if m, ok := conversation.Members.Get(tx, pb.MemberKey{User: req.User}); ok && conversation.Of(tx).Type == pb.Conversation_GROUP {
		for first := range receipts.Scan(tx, nil) {
			tx.Continue(&pb.ForgetAnswersRequest{Member: m.Number, From: first.Seq})
			break
		}
	}
	return nil
}

// forgetPage treats an answer like a message of its asker, whose question it may repeat. Where it stays, so does its receipt:
// the messages of others have left for it.
func forgetPage(tx *entity.Tx, req *pb.ForgetAnswersRequest) (*pb.ForgetAnswersResponse, error) {
	var theirs []pb.AnswerReceiptKey
	looked := 0
	for key, r := range receipts.ScanRange(tx, pb.AnswerReceiptKey{Seq: req.From}, pb.AnswerReceiptKey{Seq: tx.Head().Seq + 1}) {
		if looked++; looked > scanBatch || len(theirs) == eraseBatch {
			tx.Continue(&pb.ForgetAnswersRequest{Member: req.Member, From: key.Seq})
			break
		}
		if r.Asker == req.Member && conversation.Name(tx, r.Asker) == "" {
			theirs = append(theirs, key)
		}
	}
	for _, key := range theirs {
		switch {
		case openAnswers.Has(tx, pb.OpenAnswerKey(key)):
			closeAnswer(tx, key.Seq, 0)
		case conversation.EraseMessages.Of(tx):
			conversation.RevokeAsServer(tx, key.Seq)
		default:
			r := receipts.Edit(tx, key)
			depersonalize(r)
			receipts.Put(tx, key, r)
		}
	}
	return &pb.ForgetAnswersResponse{}, nil
}
