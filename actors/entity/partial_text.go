package entity

import "kith.example/actors/pb"

// A PartialText is the text so far of a streamed message. It is assembled from AnswerChunk signals and never stored, so a
// restart empties it.
type PartialText struct {
	Attempt  uint32
	Text     string
	Length   uint32 // of Text, in UTF-16 code units
	Entities []*pb.TextEntity
	At       int64 // the time of the last chunk, in Unix milliseconds
}

// PartialTexts holds the PartialText of each streamed message.
type PartialTexts interface {
	// Get returns the text of the answer with the given ID, or the zero value.
	Get(in Ref, id uint64) PartialText
}

// PartialTextOf returns the text of one of this entity's streamed messages. A Step sees the chunks of all earlier Steps,
// and a query sees those that have been published.
func PartialTextOf(viewer Viewer, id uint64) PartialText {
	var all PartialTexts
	v := viewer.view()
	if v.tx != nil {
		all = v.tx.partial
	} else if v.query != nil {
		all = v.query.PartialTexts
	}
	if all == nil {
		return PartialText{}
	}
	return all.Get(v.ref, id)
}
