package nearby

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

var filters = entity.OneRow[pb.NearbyFilters]()

func setFilters(tx *entity.Tx, req *pb.SetNearbyFiltersRequest) (*pb.SetNearbyFiltersResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	f := cmp.Or(req.Filters, &pb.NearbyFilters{})
	genders := []string{"man", "non-binary", "woman"} // the preset values of a profile's gender
	switch err := requireAllowed(tx); {
	case err != nil && proto.Size(f) > 0:
		return nil, err
	case !slices.Contains([]uint32{0, 2, 5, 10, 25}, f.MaxKm):
		return nil, entity.ErrFieldInvalid.With("filters.max_km", "must be 0, 2, 5, 10 or 25")
	case len(f.Genders) > 0 && !user.GenderAndInterests.Of(tx):
		return nil, entity.ErrFieldInvalid.With("filters.genders", "is turned off for this app")
	case len(common(f.Genders, genders)) < len(f.Genders):
		return nil, entity.ErrFieldInvalid.With("filters.genders", `can contain only "woman", "man" and "non-binary"`)
	}
	putFilters(tx, &pb.NearbyFilters{MaxKm: f.MaxKm, Genders: common(genders, f.Genders), WithPhoto: f.WithPhoto, WithSharedInterests: f.WithSharedInterests})
	return &pb.SetNearbyFiltersResponse{}, nil
}

func putFilters(tx *entity.Tx, f *pb.NearbyFilters) {
	switch {
	case proto.Equal(filters.Edit(tx), f):
		return
	case proto.Size(f) == 0:
		filters.Delete(tx)
	default:
		filters.Put(tx, f)
	}
	tx.Emit(&pb.NearbyFiltersChanged{})
}

func getFilters(v *entity.View, _ *pb.GetNearbyFiltersRequest) (*pb.GetNearbyFiltersResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	f, _ := activeFilters(v)
	return &pb.GetNearbyFiltersResponse{Filters: f}, nil
}

// activeFilters returns a copy of the user's filters, without those that the tenant has turned off.
func activeFilters(v entity.Viewer) (*pb.NearbyFilters, bool) {
	f, ok := filters.Get(v)
	f = proto.CloneOf(f)
	if ok && !user.GenderAndInterests.Of(v) {
		f.Genders = nil
	}
	return f, ok
}

// filter removes the results that do not match f. It uses only the unfiltered results and the cards that
// People.Get would return, so a filter reveals nothing new to the caller.
func (s *search) filter(f *pb.NearbyFilters) {
	s.found = slices.DeleteFunc(s.found, func(p *pb.NearbyPerson) bool {
		return f.MaxKm > 0 && p.WithinKm > f.MaxKm || f.WithSharedInterests && len(s.tags) > 0 && len(p.Shared) == 0
	})
	if !f.WithPhoto && len(f.Genders) == 0 {
		return
	}
	who := make([]user.CardQuery, len(s.found))
	for i, p := range s.found {
		who[i].UserID = p.UserId
	}
	var matching []*pb.NearbyPerson
	s.Unlimited(func() { // maxFound limits the work, which can exceed the smallest policy's budget.
		for i, card := range user.Cards(s.View, who) {
			if (!f.WithPhoto || card.Reply.GetAvatar() != "") && (len(f.Genders) == 0 || slices.Contains(f.Genders, card.Reply.GetGender())) {
				matching = append(matching, s.found[i])
			}
		}
	})
	s.found = matching
}

func dropFiltersOnConsentWithdrawn(tx *entity.Tx, said *pb.ConsentWithdrawn) error {
	if said.Purpose == purpose.Name {
		putFilters(tx, &pb.NearbyFilters{})
	}
	return nil
}

func dropFiltersOnAgeChanged(tx *entity.Tx, _ *pb.AgeChanged) error {
	if user.IsMinor(tx) {
		putFilters(tx, &pb.NearbyFilters{})
	}
	return nil
}
