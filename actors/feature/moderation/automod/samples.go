package automod

import (
	"encoding/binary"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/text"
	"kith.example/actors/trust"
)

// Two texts are near copies if the Jaccard similarity of their word pairs is at least 0.5. Candidates are found
// by their lowest hashes (MinHash). See Broder, "On the resemblance and containment of documents", 1997.
const (
	// minPairs exempts short texts, which are often similar by chance.
	minPairs = 5
	// maxPairs limits a fingerprint to the beginning of a long text.
	maxPairs = 100
	// indexedPairs is the number of hashes under which a sample is indexed. At most 1 in 2^8 near copies
	// shares none of them.
	indexedPairs = 8
	// maxCandidates limits the cases that are compared for one hash.
	maxCandidates = 32
	// maxSamples limits the samples from one case.
	maxSamples = 5
	// sampleTTL is how long confirmed spam is remembered.
	sampleTTL = 30 * day
)

// These tables are on the tenant's entity. Only decisions write to them.
var (
	samples   = entity.TableBy[pb.SpamSamplesKey]()
	pairIndex = entity.TableBy[pb.SpamPairKey]()
)

// beforeFinishCase learns from a closed case. It ignores the decisions of tribes, which anyone can found.
func beforeFinishCase(tx *entity.Tx, req *pb.FinishCaseRequest) error {
	switch c, _ := trust.Cases.Get(tx); {
	case req.After != 0 || c.GetQueue() == 0:
	case c.Outcome == pb.CaseDecision_LIFT && c.ParentId != 0:
		tx.Tell(entity.TenantRef(tx.Self().Tenant), &pb.SetSpamSamplesRequest{CaseId: c.ParentId})
	case c.Reason == pb.Case_SPAM && spamDetection.Of(tx) && isConfirmed(tx, c):
		tx.Tell(entity.TenantRef(tx.Self().Tenant), &pb.SetSpamSamplesRequest{CaseId: c.Id, Samples: samplesOf(tx)})
	}
	return nil
}

func isConfirmed(v entity.Viewer, c *pb.Case) bool {
	last, _ := trust.Entries.Get(v, pb.CaseEntryKey{Seq: c.DecisionSeq})
	outcome := last.GetDecision().GetOutcome()
	return outcome == pb.CaseDecision_REMOVE || outcome == pb.CaseDecision_SANCTION
}

func samplesOf(v entity.Viewer) (all []*pb.SpamFingerprint) {
	for _, entry := range trust.Entries.Scan(v, nil) {
		if e := entry.Evidence; e != nil && !e.Context && !e.Unverified && len(all) < maxSamples {
			if f := fingerprint(v, wordsOf(e.Content)); f != nil {
				all = append(all, f)
			}
		}
	}
	return all
}

// setSamples is also the timer that deletes the samples. If it fires early, they are only forgotten sooner.
func setSamples(tx *entity.Tx, req *pb.SetSpamSamplesRequest) (*pb.SetSpamSamplesResponse, error) {
	key := pb.SpamSamplesKey{Id: req.CaseId}
	for _, pair := range lowestPairs(samples.Edit(tx, key).Samples...) {
		pairIndex.Delete(tx, pb.SpamPairKey{Hash: pair, Id: key.Id})
	}
	if len(req.Samples) == 0 {
		samples.Delete(tx, key)
		return &pb.SetSpamSamplesResponse{}, nil
	}
	samples.Put(tx, key, &pb.SpamSamples{Samples: req.Samples})
	for _, pair := range lowestPairs(req.Samples...) {
		pairIndex.Put(tx, pb.SpamPairKey{Hash: pair, Id: key.Id}, &pb.SpamPair{})
	}
	tx.TellAtAnonymous(key.AppendTo(nil), tx.Now().Add(sampleTTL), &pb.SetSpamSamplesRequest{CaseId: key.Id})
	return &pb.SetSpamSamplesResponse{}, nil
}

func match(v *entity.View, req *pb.MatchSpamRequest) (*pb.AutomodAnswer, error) {
	for _, pair := range lowestPairs(req.Fingerprint) {
		left := maxCandidates
		for key := range pairIndex.Scan(v, pb.SpamPairByHash(pair)) {
			row, _ := samples.Get(v, pb.SpamSamplesKey{Id: key.Id})
			if slices.ContainsFunc(row.GetSamples(), func(f *pb.SpamFingerprint) bool { return isNearCopy(f, req.Fingerprint) }) {
				return &pb.AutomodAnswer{Yes: true}, nil
			}
			left--
			if left == 0 {
				break
			}
		}
	}
	return &pb.AutomodAnswer{}, nil
}

func isNearCopy(a, b *pb.SpamFingerprint) bool {
	shared := 0
	for _, pair := range a.Pairs {
		if _, ok := slices.BinarySearch(b.Pairs, pair); ok {
			shared++
		}
	}
	union := len(a.Pairs) + len(b.Pairs) - shared
	return 2*shared >= union
}

func lowestPairs(all ...*pb.SpamFingerprint) (pairs []uint64) {
	for _, f := range all {
		pairs = append(pairs, f.GetPairs()[:min(len(f.GetPairs()), indexedPairs)]...)
	}
	return pairs
}

// wordsOf returns the words of a message's text, without case, accents and punctuation.
func wordsOf(content *pb.Content) []string {
	var terms text.Terms
	terms.Split(conversation.PlainText(content))
	words := make([]string, terms.Len())
	for i := range words {
		words[i] = string(terms.At(i))
	}
	return words
}

// fingerprint returns nil if there are too few words.
func fingerprint(v entity.Viewer, words []string) *pb.SpamFingerprint {
	var pairs []uint64
	for i := range min(len(words)-1, maxPairs) {
		pairs = append(pairs, hash(v, words[i:i+2]...))
	}
	slices.Sort(pairs)
	pairs = slices.Compact(pairs)
	if len(pairs) < minPairs {
		return nil
	}
	return &pb.SpamFingerprint{Pairs: pairs}
}

func hash(v entity.Viewer, words ...string) uint64 {
	return binary.BigEndian.Uint64(v.KeyedHash("spam", words...))
}
