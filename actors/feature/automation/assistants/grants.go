package assistants

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// maxGrants limits a user's grants to assistants, because every question reads all of them.
	maxGrants = 20
	// maxChosen limits the messages in one grant to a page of search results.
	maxChosen = 50
	// maxGrant is the longest lifetime of a grant. singleUseTTL is the lifetime of a single-use grant.
	maxGrant, singleUseTTL = 30 * day, 10 * time.Minute
)

var grants = entity.TableBy[pb.GrantKey]()

// grant does not check that the caller can read the granted data. Access is checked on every read instead.
func grant(tx *entity.Tx, req *pb.GrantRequest) (*pb.GrantResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	g, err := grantOf(tx, req)
	if err != nil {
		return nil, err
	}
	if !user.Consented(tx, askPurpose) {
		return nil, errAssistantConsentRequired
	}
	if err := requireUnencrypted(tx, g); err != nil {
		return nil, err
	}
	all := validGrants(tx)
	i := slices.IndexFunc(all, func(old *pb.Grant) bool { return replaces(g, old) })
	switch {
	case i < 0 && len(all) >= maxGrants:
		return nil, errTooManyGrants.With(maxGrants)
	case i >= 0 && covers(g, all[i]):
		g.Id = all[i].Id // Answers based on the old grant remain valid.
	case i >= 0:
		deleteGrant(tx, all[i].Id)
	}
	forfeit(tx, func(old *pb.Grant) bool { return replaces(g, old) })
	if seq := tx.Emit(&pb.GrantsChanged{}); g.Id == 0 {
		g.Id = seq
	}
	grants.Put(tx, pb.GrantKey{Number: g.Id}, g)
	return &pb.GrantResponse{Grant: g}, nil
}

func grantOf(tx *entity.Tx, req *pb.GrantRequest) (*pb.Grant, error) {
	a := tx.Policy().Assistant(req.Assistant)
	lasts := time.Duration(req.Seconds) * time.Second
	switch {
	case a == nil:
		return nil, errAssistantNotFound
	case !slices.Contains(a.Scopes, req.Scope):
		return nil, entity.ErrFieldInvalid.With("scope", "must be one of the scopes that Assistants.List returns for this assistant")
	case lasts > maxGrant:
		return nil, entity.ErrFieldInvalid.With("seconds", "must not exceed 30 days")
	case lasts == 0:
		lasts = singleUseTTL
	}
	g := &pb.Grant{Assistant: a.UserId, Scope: req.Scope, Until: tx.Now().Add(lasts).UnixMilli(), Once: req.Seconds == 0}
	isID := func(n uint64) bool { return n > 0 && n < 1<<entity.NumberBits }
	switch req.Scope {
	case pb.Grant_CONVERSATION:
		if !isID(req.ConversationId) || req.Since < 0 || req.Before != 0 && req.Before <= req.Since {
			return nil, entity.ErrFieldInvalid.With("conversation_id", "is required for this scope, with a time range that ends after it starts")
		}
		g.ConversationId = req.ConversationId
		g.Since = req.Since
		g.Before = req.Before
	case pb.Grant_MESSAGES:
		if n := len(req.Messages); n == 0 || n > maxChosen ||
			slices.ContainsFunc(req.Messages, func(m *pb.AnswerSource) bool { return !isID(m.ConversationId) || !isID(m.Seq) }) {
			return nil, entity.ErrFieldInvalid.With("messages", fmt.Sprintf("must have 1 to %d items, each with a conversation_id and a seq", maxChosen))
		}
		for _, m := range req.Messages {
			g.Messages = append(g.Messages, &pb.AnswerSource{ConversationId: m.ConversationId, Seq: m.Seq})
		}
	case pb.Grant_AREA:
		if user.IsMinor(tx) {
			return nil, errAssistantLocationAdultsOnly
		}
		if !(math.Abs(req.Latitude) <= 90 && math.Abs(req.Longitude) <= 180) { // The negation also rejects NaN.
			return nil, conversation.ErrInvalidCoordinates
		}
		g.Latitude = math.Round(req.Latitude*10) / 10
		g.Longitude = math.Round(req.Longitude*10) / 10
	}
	return g, nil
}

// requireUnencrypted rejects a grant for data that the server cannot read.
func requireUnencrypted(tx *entity.Tx, g *pb.Grant) error {
	var asks []*pb.CheckGrantRequest
	ids := []uint64{g.ConversationId}
	for _, m := range g.Messages {
		ids = append(ids, m.ConversationId)
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if id != 0 {
			asks = append(asks, &pb.CheckGrantRequest{ConversationId: id})
		}
	}
	for _, answer := range entity.AskAll[*pb.CheckGrantResponse](tx, asks) {
		if errors.Is(answer.Err, conversation.ErrEncryptedChatUnsupported) {
			return answer.Err
		}
	}
	return nil
}

// checkGrant reveals nothing about the encryption of a conversation that the caller cannot read.
func checkGrant(v *entity.View, _ *pb.CheckGrantRequest) (*pb.CheckGrantResponse, error) {
	if _, err := conversation.RequireReader(v); err != nil {
		return nil, err
	}
	return &pb.CheckGrantResponse{}, conversation.RequireUnencrypted(v)
}

// replaces reports whether creating the grant g deletes old.
func replaces(g, old *pb.Grant) bool {
	return old.Assistant == g.Assistant && old.Scope == g.Scope && old.ConversationId == g.ConversationId && old.Once == g.Once
}

// covers reports whether g allows everything that old allows. Both must have the same scope.
func covers(g, old *pb.Grant) bool {
	return g.Since <= old.Since && (g.Before == 0 || old.Before != 0 && g.Before >= old.Before) &&
		g.Latitude == old.Latitude && g.Longitude == old.Longitude &&
		slices.EqualFunc(g.Messages, old.Messages, func(a, b *pb.AnswerSource) bool { return a.ConversationId == b.ConversationId && a.Seq == b.Seq })
}

// validGrants returns the unexpired grants to assistants, newest first.
func validGrants(v entity.Viewer) (all []*pb.Grant) {
	for _, g := range grants.ScanRange(v, pb.GrantKey{}, pb.GrantKey{Number: firstAgentGrant}) {
		if isUnexpired(v, g.Until) {
			all = append(all, g)
		}
	}
	slices.Reverse(all)
	return all
}

// isUnexpired reports whether until, in Unix milliseconds, is in the future. It rejects a time more than maxGrant from now,
// which only a wrong clock can produce.
func isUnexpired(v entity.Viewer, until int64) bool {
	left := time.UnixMilli(until).Sub(v.Now())
	return left > 0 && left <= maxGrant
}

// clockWasAhead deletes all grants and agents after the clock is set back. Grants created under the wrong clock
// would last too long, and cannot be distinguished from the rest.
func clockWasAhead(tx *entity.Tx) {
	disconnect(tx, everyAgent)
	if grants.Any(tx, nil) {
		grants.DeleteAll(tx, nil)
		tx.EmitAnonymous(&pb.GrantsChanged{})
	}
}

func revoke(tx *entity.Tx, req *pb.RevokeGrantRequest) (*pb.RevokeGrantResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if deleteGrant(tx, req.Id) {
		tx.Emit(&pb.GrantsChanged{})
	}
	return &pb.RevokeGrantResponse{}, nil
}

// deleteGrant deletes a grant and aborts the answers that use it. It reports whether anything changed.
func deleteGrant(tx *entity.Tx, id uint64) bool {
	had := grants.Has(tx, pb.GrantKey{Number: id})
	if had {
		grants.Delete(tx, pb.GrantKey{Number: id})
	}
	return abortAnswers(tx, func(q *pb.OpenQuestion) bool {
		return slices.ContainsFunc(q.Grants, func(g *pb.Grant) bool { return g.Id == id })
	}) || had
}

// abortAnswers aborts the answers to the matching open questions, and reports whether any matched. The
// rows are kept and marked as withdrawn, so that retries are rejected.
func abortAnswers(tx *entity.Tx, which func(*pb.OpenQuestion) bool) bool {
	var keys []pb.OpenQuestionKey
	for key, q := range openQuestions.Scan(tx, nil) {
		if !q.Withdrawn && which(q) {
			keys = append(keys, key)
		}
	}
	for _, key := range keys {
		q := openQuestions.Edit(tx, key)
		q.Grants = nil
		q.Withdrawn = true
		openQuestions.Put(tx, key, q)
		if q.ConversationId != 0 {
			tx.Tell(entity.Conversation(tx.Self().Tenant, q.ConversationId), &pb.AbortAnswerRequest{Question: q.Question})
		}
	}
	return len(keys) > 0
}

func listGrants(v *entity.View, _ *pb.ListGrantsRequest) (*pb.ListGrantsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	return &pb.ListGrantsResponse{Grants: validGrants(v)}, nil
}

func onConsentWithdrawn(tx *entity.Tx, gone *pb.ConsentWithdrawn) error {
	switch gone.Purpose {
	case improvePurpose.Name:
		useTexts.DeleteAll(tx, nil)
		kept.DeleteAll(tx, nil)
	case agentPurpose.Name:
		disconnect(tx, everyAgent)
	case askPurpose.Name:
		grants.DeleteRange(tx, pb.GrantKey{}, pb.GrantKey{Number: firstAgentGrant})
		abortAnswers(tx, func(*pb.OpenQuestion) bool { return true })
		tx.Emit(&pb.GrantsChanged{})
	}
	return nil
}

// onConsentGiven deletes grants that predate a renewed consent, because they were given for a different
// model provider.
func onConsentGiven(tx *entity.Tx, given *pb.ConsentGiven) error {
	if given.Purpose != askPurpose.Name {
		return nil
	}
	forfeit(tx, func(*pb.Grant) bool { return true })
	if len(validGrants(tx)) == 0 {
		return nil
	}
	return onConsentWithdrawn(tx, &pb.ConsentWithdrawn{Purpose: askPurpose.Name})
}
