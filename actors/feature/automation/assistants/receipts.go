package assistants

import (
	"slices"
	"strconv"
	"strings"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// When a user is erased, each Step scans at most scanBatch receipts and changes at most eraseBatch.
const scanBatch, eraseBatch = 100, 10

func receipt(v *entity.View, req *pb.AnswerReceiptRequest) (*pb.AnswerReceipt, error) {
	if _, err := readable(v, req.Seq); err != nil {
		return nil, err
	}
	r := receipts.Edit(v, pb.AnswerReceiptKey{Seq: req.Seq})
	if me, _ := conversation.Member(v, v.Caller().User); me.GetNumber() != r.Asker {
		if len(r.Fields) == 0 { // A receipt that lists only reviewers would reveal why the question was rejected.
			return &pb.AnswerReceipt{}, nil
		}
		r.Grants = nil
		depersonalize(r)
		hideSources(v, req.Seq, r)
	}
	r.Asker = 0
	r.Authors = nil
	return r, nil
}

// quoted returns the authors that the answer at seq may quote, including the asker.
func quoted(v entity.Viewer, seq uint64) []*pb.QuotedAuthor {
	r, ok := receipts.Get(v, pb.AnswerReceiptKey{Seq: seq})
	if !ok {
		return nil
	}
	return append([]*pb.QuotedAuthor{{ConversationId: v.Self().ID, Member: r.Asker}}, dependencies(r)...)
}

// dependencies returns an answer's sources and their authors. Uncited sources count too, because a model can quote
// without citing.
func dependencies(r *pb.AnswerReceipt) []*pb.QuotedAuthor {
	all := slices.Clone(r.GetAuthors())
	for _, s := range r.GetSources() {
		if s.Seq != 0 {
			all = append(all, &pb.QuotedAuthor{ConversationId: s.ConversationId, Seqs: []uint64{s.Seq}})
		}
	}
	return conversation.DedupAuthors(all)
}

// depersonalize removes the fields that reveal whether the asker is a minor, or how other users' privacy
// settings treat the asker. It also removes the arguments of tool calls, which can repeat any source.
func depersonalize(r *pb.AnswerReceipt) {
	r.LeftOut = 0
	clearArguments(r)
	r.Fields = slices.DeleteFunc(r.Fields, func(f pb.AnswerReceipt_Field) bool { return f == pb.AnswerReceipt_IS_MINOR })
}

// hideSources blanks every source that is neither cited by the answer nor written by the caller. Gaps in
// the full list would reveal which members are minors or have blocked the asker.
func hideSources(v *entity.View, seq uint64, r *pb.AnswerReceipt) {
	cited := citations(textAt(v, seq))
	for i, s := range r.Sources {
		if cited[i+1] {
			continue
		}
		if e := v.Event(s.Seq); s.ConversationId != v.Self().ID || e == nil || e.By != v.Caller().User {
			r.Sources[i] = &pb.AnswerSource{}
		}
	}
}

// citations returns the set of bracketed numbers in text, as in [3] and [1, 2].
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

// beforeForgetPerson starts cleaning up a group's answers to an erased user. A direct conversation with an
// assistant needs no cleanup, because it is deleted entirely.
func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	if m, ok := conversation.Members.Get(tx, pb.MemberKey{User: req.User}); ok && conversation.Of(tx).Type == pb.Conversation_GROUP {
		for first := range receipts.Scan(tx, nil) {
			tx.Continue(&pb.ForgetAnswersRequest{Member: m.Number, From: first.Seq})
			break
		}
	}
	return nil
}

// forgetPage erases answers as if the erased asker had written them, because they may quote the question.
// An answer that is kept also keeps its receipt, which records that other users' messages were sent to the
// model.
func forgetPage(tx *entity.Tx, req *pb.ForgetAnswersRequest) (*pb.ForgetAnswersResponse, error) {
	var theirs []pb.AnswerReceiptKey
	looked := 0
	for key, r := range receipts.ScanRange(tx, pb.AnswerReceiptKey{Seq: req.From}, pb.AnswerReceiptKey{Seq: tx.Head().Seq + 1}) {
		looked++
		if looked > scanBatch || len(theirs) == eraseBatch {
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
