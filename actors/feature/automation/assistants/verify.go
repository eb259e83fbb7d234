package assistants

import (
	"fmt"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// check verifies that each open answer has its question, and that no text or receipt has outlived its answer.
func check(v *entity.View, report func(sentence string)) {
	for key, a := range openAnswers.Scan(v, nil) {
		if a.Writer == byAssistant && !conversation.MessageExists(v, key.Seq) {
			report(fmt.Sprintf("an open answer refers to message %d, which does not exist", key.Seq))
		}
	}
	var next pb.AnswerPartKey
	for key, part := range parts.Scan(v, nil) {
		if key.Seq != next.Seq {
			next = pb.AnswerPartKey{Seq: key.Seq}
			if !openAnswers.Has(v, pb.OpenAnswerKey{Seq: key.Seq}) && !labelAt(v, key.Seq).GetMore() {
				report(fmt.Sprintf("message %d has answer text, but is neither an open question nor a long answer", key.Seq))
			}
		}
		if key != next {
			report(fmt.Sprintf("the text of the answer at message %d has a part at %d, but the previous part ends at %d", key.Seq, key.Offset, next.Offset))
		}
		next.Offset = key.Offset + uint32(conversation.UTF16Units(part.Text))
	}
	for key := range receipts.Scan(v, nil) {
		if !openAnswers.Has(v, pb.OpenAnswerKey(key)) && labelAt(v, key.Seq) == nil {
			report(fmt.Sprintf("message %d has a receipt, but is neither an open question nor an answer", key.Seq))
		}
	}
}

// labelAt returns the Generated metadata of the message at seq, or nil.
func labelAt(v *entity.View, seq uint64) *pb.Generated {
	if !conversation.MessageExists(v, seq) {
		return nil
	}
	return v.Event(seq).Body.(*pb.MessageSent).Generated
}
