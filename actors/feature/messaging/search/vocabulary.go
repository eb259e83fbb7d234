package search

import (
	"bytes"
	"strconv"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
	"kith.example/actors/user"
)

// Asking a conversation costs far more than matching its words, and most of a user's chats are short and idle. The node
// therefore caches the vocabulary of each short chat, and a search skips the chats that lack one of its words.
//
// A vocabulary belongs to one user, and has only the terms of messages that the user can read. A shared one would
// reveal hidden words through the running time.

const (
	// maxVocabularySeqs limits the events of a chat with a vocabulary. Reading a longer chat costs much more than
	// searching its index.
	maxVocabularySeqs = minFresh
	// maxVocabularyBytes limits a vocabulary. It is enough for 64 messages of 20 words.
	maxVocabularyBytes = 8 << 10
	// maxVocabularyCost limits the work for one vocabulary, in the unit of text.Query.Cost. A batch of 1,000 chats
	// then costs at most maxBytes.
	maxVocabularyCost = 64 << 10
)

// chatOutline is what a search of all dialogs needs to know before it searches one of them.
type chatOutline struct {
	vocabulary     []byte // as in pb.SearchThreadsResponse
	hasVocabulary  bool
	mayHaveThreads bool
	threads        uint32
}

// outlinesOf returns an outline for each listed dialog of a batch. It is zero if the conversation does not answer,
// because the Part query handles any error.
func outlinesOf(v *entity.View, b dialogBatch, vocabulary bool) []chatOutline {
	name := "search outlines " + strconv.Itoa(b.number) + " " + strconv.FormatBool(vocabulary)
	wanted := func(i int) bool {
		return isListed(&b.rows[i]) && (vocabulary || b.rows[i].Peer == user.NoPeer) // Direct chats have no threads.
	}
	answers := entity.AskCached(v, entity.CachedQuery[*pb.SearchThreadsResponse, chatOutline]{
		Name:   name,
		IDs:    b.ids,
		Wanted: wanted,
		Request: func(id uint64) proto.Message {
			return &pb.SearchThreadsRequest{ConversationId: id, Vocabulary: vocabulary}
		},
		Value: func(a entity.Answer[*pb.SearchThreadsResponse]) chatOutline {
			return chatOutline{a.Reply.GetVocabulary(), a.Reply.GetHasVocabulary(), a.Reply.GetMayHaveThreads(), a.Reply.GetThreads()}
		},
		Bytes: func(o chatOutline) int { return cap(o.vocabulary) },
	})
	outlines := make([]chatOutline, len(b.ids))
	for i := range outlines {
		if wanted(i) && answers.Available(i) {
			outlines[i] = answers.Values[i]
		}
	}
	return outlines
}

// mayHave reports whether the chat can have a message with all of words.
func (o *chatOutline) mayHave(words []text.Word) bool {
	for i := range words {
		if o.hasVocabulary && !hasWord(o.vocabulary, &words[i]) {
			return false
		}
	}
	return true
}

func hasWord(vocabulary []byte, w *text.Word) bool {
	for len(vocabulary) > 0 {
		end := 1 + int(vocabulary[0])
		if vocabulary[1] == w.Term[0] && w.Matches(vocabulary[1:end], nil) {
			return true
		}
		vocabulary = vocabulary[end:]
	}
	return false
}

// appendTerms adds the terms of s to a vocabulary. It overwrites buffer.
func appendTerms(vocabulary []byte, buffer *text.Terms, s string) []byte {
	buffer.SplitAndJoin(s)
	for i := range buffer.Len() {
		vocabulary = append(append(vocabulary, byte(len(buffer.At(i)))), buffer.At(i)...)
	}
	return vocabulary
}

// vocabularyOf returns the terms of the messages that the caller can read, or false if the chat is too long, or if its
// own rows do not determine those messages.
func vocabularyOf(v *entity.View) (vocabulary []byte, ok bool) {
	if conversation.MayHaveThreads(v) || conversation.IsThread(v) {
		return nil, false
	}
	scope := v.ReadScope(v.Caller())
	if scope.HiddenAsks || len(scope.Intervals) != 1 {
		return nil, false
	}
	in := scope.Intervals[0]
	if in.Through != 0 || v.Head().Seq >= in.From+maxVocabularySeqs { // A user who has left must not see later edits.
		return nil, false
	}
	var terms text.Terms
	var anyQuery text.Query
	cost := uint64(0)
	ok = true
	skim(v, in.From, v.Head().Seq, func(seq uint64, _ uint32, body []byte) bool {
		if !scope.Allows(seq) {
			return true
		}
		searchable := textOf(messageIn(body).GetContent())
		cost += uint64(max(0, len(body)-len(searchable))) + anyQuery.Cost(searchable)
		if cost <= maxVocabularyCost {
			vocabulary = appendTerms(vocabulary, &terms, searchable)
		}
		ok = cost <= maxVocabularyCost && len(vocabulary) <= maxVocabularyBytes
		return ok
	})
	if !ok {
		return nil, false
	}
	return bytes.Clone(vocabulary), true // The copy has no spare capacity.
}
