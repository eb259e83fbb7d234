package assistants

import (
	"math"
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

const (
	// maxGrants bounds the grants of a person. Each of them is read for each question.
	maxGrants = 20
	// maxChosen bounds the messages of one grant: a page of a search.
	maxChosen = 50
	// maxGrant is how long a grant can last, and onceWithin how long one waits for its question.
	maxGrant, onceWithin = 30 * day, 10 * time.Minute
)

var grants = entity.TableBy[pb.GrantKey]()

// grant does not ask whether the caller may read what they grant. That is decided at each reading.
func grant(tx *entity.Tx, req *pb.GrantRequest) (*pb.GrantResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	g, err := grantOf(tx, req)
	if err != nil {
		return nil, err
	}
	if !user.Consented(tx, askPurpose) {
		return nil, entity.Errorf(entity.Denied, "agree to the purpose %q first", askPurpose.Name)
	}
	all := validGrants(tx)
	i := slices.IndexFunc(all, func(old *pb.Grant) bool {
		return old.Assistant == g.Assistant && old.Scope == g.Scope && old.ConversationId == g.ConversationId && old.Once == g.Once
	})
	switch {
	case i < 0 && len(all) >= maxGrants:
		return nil, entity.Errorf(entity.TooLarge, "assistants can have at most %d grants of yours; take one back first", maxGrants)
	case i >= 0 && covers(g, all[i]):
		g.Id = all[i].Id // What rests on the old one still holds.
	case i >= 0:
		deleteGrant(tx, all[i].Id)
	}
	if seq := tx.Emit(&pb.GrantsChanged{}); g.Id == 0 {
		g.Id = seq
	}
	grants.Put(tx, pb.GrantKey{Number: g.Id}, g)
	return &pb.GrantResponse{Grant: g}, nil
}

func grantOf(tx *entity.Tx, req *pb.GrantRequest) (*pb.Grant, error) {
	a, lasts := tx.Policy().Assistant(req.Assistant), time.Duration(req.Seconds)*time.Second
	switch {
	case a == nil:
		return nil, entity.Errorf(entity.NotFound, "there is no such assistant")
	case !slices.Contains(a.Scopes, req.Scope):
		return nil, entity.Errorf(entity.Invalid, "this assistant cannot be granted that; Assistants.List returns its scopes")
	case lasts > maxGrant:
		return nil, entity.Errorf(entity.Invalid, "a grant lasts at most 30 days")
	case lasts == 0:
		lasts = onceWithin
	}
	g := &pb.Grant{Assistant: a.UserId, Scope: req.Scope, Until: tx.Now().Add(lasts).UnixMilli(), Once: req.Seconds == 0}
	isID := func(n uint64) bool { return n > 0 && n < 1<<entity.NumberBits }
	switch req.Scope {
	case pb.Grant_CONVERSATION:
		if !isID(req.ConversationId) || req.Since < 0 || req.Before != 0 && req.Before <= req.Since {
			return nil, entity.Errorf(entity.Invalid, "this grant needs a conversation_id, and a range of time that ends after it begins")
		}
		g.ConversationId, g.Since, g.Before = req.ConversationId, req.Since, req.Before
	case pb.Grant_MESSAGES:
		if n := len(req.Messages); n == 0 || n > maxChosen || slices.ContainsFunc(req.Messages, func(m *pb.AnswerSource) bool { return !isID(m.ConversationId) || !isID(m.Seq) }) {
			return nil, entity.Errorf(entity.Invalid, "this grant needs from 1 to %d messages, each with its conversation_id and seq", maxChosen)
		}
		for _, m := range req.Messages {
			g.Messages = append(g.Messages, &pb.AnswerSource{ConversationId: m.ConversationId, Seq: m.Seq})
		}
	case pb.Grant_AREA:
		if user.IsMinor(tx) {
			return nil, entity.Errorf(entity.Denied, "minors cannot tell an assistant where they are")
		}
		if !(math.Abs(req.Latitude) <= 90 && math.Abs(req.Longitude) <= 180) { // Also if one is no number.
			return nil, entity.Errorf(entity.Invalid, "this grant needs a latitude from -90 to 90 and a longitude from -180 to 180")
		}
		g.Latitude, g.Longitude = math.Round(req.Latitude*10)/10, math.Round(req.Longitude*10)/10
	}
	return g, nil
}

// covers reports whether a grant allows all that an older one of the same scope did.
func covers(g, old *pb.Grant) bool {
	return g.Since <= old.Since && (g.Before == 0 || old.Before != 0 && g.Before >= old.Before) &&
		g.Latitude == old.Latitude && g.Longitude == old.Longitude &&
		slices.EqualFunc(g.Messages, old.Messages, func(a, b *pb.AnswerSource) bool { return a.ConversationId == b.ConversationId && a.Seq == b.Seq })
}

// validGrants returns the grants that have not ended, the latest first. One that ends too late was made by a wrong clock.
func validGrants(v entity.Viewer) (all []*pb.Grant) {
	for _, g := range grants.Scan(v, nil) {
		if left := time.UnixMilli(g.Until).Sub(v.Now()); left > 0 && left <= maxGrant {
			all = append(all, g)
		}
	}
	slices.Reverse(all)
	return all
}

// clockWasAhead ends all grants, because those that this clock has made would last too long, and nothing tells them apart.
func clockWasAhead(tx *entity.Tx) {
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

// deleteGrant deletes a grant, ends the answers that use it, and reports whether there was any of that.
func deleteGrant(tx *entity.Tx, id uint64) bool {
	had := grants.Has(tx, pb.GrantKey{Number: id})
	if had {
		grants.Delete(tx, pb.GrantKey{Number: id})
	}
	return abortAnswers(tx, func(q *pb.OpenQuestion) bool {
		return slices.ContainsFunc(q.Grants, func(g *pb.Grant) bool { return g.Id == id })
	}) || had
}

// abortAnswers ends the answers to some open questions, and reports whether there were any. The rows stay without
// their grants, so that no further attempt is admitted.
func abortAnswers(tx *entity.Tx, which func(*pb.OpenQuestion) bool) bool {
	var keys []pb.OpenQuestionKey
	for key, q := range openQuestions.Scan(tx, nil) {
		if !q.Withdrawn && which(q) {
			keys = append(keys, key)
		}
	}
	for _, key := range keys {
		q := openQuestions.Edit(tx, key)
		q.Grants, q.Withdrawn = nil, true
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
	case askPurpose.Name:
		grants.DeleteAll(tx, nil)
		abortAnswers(tx, func(*pb.OpenQuestion) bool { return true })
		tx.Emit(&pb.GrantsChanged{})
	}
	return nil
}

// onConsentGiven ends the grants from before a consent: they were made when another provider got the data.
func onConsentGiven(tx *entity.Tx, given *pb.ConsentGiven) error {
	if given.Purpose != askPurpose.Name || len(validGrants(tx)) == 0 {
		return nil
	}
	return onConsentWithdrawn(tx, &pb.ConsentWithdrawn{Purpose: askPurpose.Name})
}
