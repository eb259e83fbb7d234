package nearby

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

const (
	// maxTags limits a user's interests. With more, everyone would match everyone.
	maxTags = 20
	// maxTagChars allows about three words. Longer tags are unlikely to match anyone.
	maxTagChars = 30
	// maxTagBytes limits a tag before normalization, which can make it up to 18 times longer.
	maxTagBytes = 256
)

var (
	maxAdded = policy.NewInt("interests_per_day", 2*maxTags, policy.Setting[int]{Unit: "tags", Min: maxTags, Max: 1000,
		About: "limits the interests that a user can add per day, which limits attempts to guess other users' interests."})

	interestsPurpose = policy.NewPurpose("interests", 1, "to show you and people nearby which interests you share", user.NearbyEnabled, user.GenderAndInterests)

	interests = entity.OneRow[pb.OwnInterests]()
	added     = entity.OneRow[pb.InterestQuota]()
)

func setInterests(tx *entity.Tx, req *pb.SetInterestsRequest) (*pb.SetInterestsResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	if err := requireAdult(tx); len(req.Tags) > 0 && err != nil {
		return nil, err
	}
	if len(req.Tags) > 0 && !user.GenderAndInterests.Of(tx) {
		return nil, entity.ErrFieldInvalid.With("tags", "is turned off for this app")
	}
	if len(req.Tags) > 0 && !user.Consented(tx, interestsPurpose) {
		return nil, errInterestsConsentRequired
	}
	tags, err := normalizeTags(req.Tags)
	if err != nil {
		return nil, err
	}
	old, _ := interests.Get(tx)
	if err := countAdded(tx, len(tags)-len(common(tags, old.GetInterests()))); err != nil {
		return nil, err
	}
	putInterests(tx, tags, old.GetPaused())
	return &pb.SetInterestsResponse{}, nil
}

// normalizeTags validates, normalizes and deduplicates tags. Errors never include a tag, because errors
// are logged.
func normalizeTags(given []string) (tags []string, err error) {
	if len(given) > maxTags {
		return nil, errTooManyInterests.With(maxTags)
	}
	for _, text := range given {
		tag := normalizeTag(text[:min(len(text), maxTagBytes)])
		switch {
		case len(text) > maxTagBytes || utf8.RuneCountInString(tag) > maxTagChars:
			return nil, errInterestTooLong.With(maxTagChars)
		case tag == "" || strings.ContainsFunc(tag, unicode.IsControl):
			return nil, errInvalidInterest
		case !slices.Contains(tags, tag):
			tags = append(tags, tag)
		}
	}
	return tags, nil
}

// normalizeTag is idempotent, so clients can safely send back the tags that they received.
func normalizeTag(text string) string {
	lower := norm.NFKC.String(strings.ToLower(norm.NFKC.String(text)))
	return strings.TrimLeft(strings.Join(strings.Fields(lower), " "), "# ")
}

// common returns the intersection of tags and others, in the order of tags so that the other user's
// ordering is not revealed.
func common(tags, others []string) (both []string) {
	for _, tag := range tags {
		if slices.Contains(others, tag) {
			both = append(both, tag)
		}
	}
	return both
}

func countAdded(tx *entity.Tx, tags int) error {
	quota := user.DailyQuota(maxAdded.Of(tx))
	row := added.Edit(tx)
	for range tags {
		if quota.Exhausted(tx.Now(), row.CountsUntil) {
			return errInterestsDailyLimit.With(quota)
		}
		row.CountsUntil = quota.Use(tx.Now(), row.CountsUntil)
	}
	if tags > 0 {
		added.Put(tx, row)
	}
	return nil
}

func putInterests(tx *entity.Tx, tags []string, paused bool) {
	switch old, _ := interests.Get(tx); {
	case slices.Equal(old.GetInterests(), tags) && old.GetPaused() == paused:
		return
	case len(tags) == 0 && !paused:
		interests.Delete(tx)
	default:
		interests.Put(tx, &pb.OwnInterests{Interests: tags, Paused: paused})
	}
	tx.Emit(&pb.InterestsChanged{})
}

func pauseInterests(tx *entity.Tx, req *pb.PauseInterestsRequest) (*pb.PauseInterestsResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	putInterests(tx, interests.Edit(tx).Interests, req.Paused)
	return &pb.PauseInterestsResponse{}, nil
}

func getInterests(v *entity.View, _ *pb.GetInterestsRequest) (*pb.GetInterestsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	row, _ := interests.Get(v)
	return &pb.GetInterestsResponse{Tags: slices.Clone(row.GetInterests()), Paused: row.GetPaused()}, nil
}

// matched returns the user's tags, or nil if matching is off. The caller must not modify the slice. Tags have no
// index: they can reveal health or religion, and an index would list everyone who has one.
func matched(v *entity.View) []string {
	if row, ok := interests.Get(v); ok && !row.Paused && user.GenderAndInterests.Of(v) && user.Consented(v, interestsPurpose) {
		return row.Interests
	}
	return nil
}

func dropInterestsOnConsentWithdrawn(tx *entity.Tx, said *pb.ConsentWithdrawn) error {
	if said.Purpose == interestsPurpose.Name {
		putInterests(tx, nil, interests.Edit(tx).Paused)
	}
	return nil
}

func dropInterestsOnAgeChanged(tx *entity.Tx, _ *pb.AgeChanged) error {
	if user.IsMinor(tx) {
		putInterests(tx, nil, interests.Edit(tx).Paused)
	}
	return nil
}
