package features_test

import (
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

func TestMemberDirectory_PagesListEachUserOnce(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	var want []string
	for i := range 130 {
		c := s.SignUp(fmt.Sprint("user", i))
		do[*pb.ChangeProfileResponse](s, c, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: proto.String("Sam")})
		want = append(want, c.User)
	}
	slices.Sort(want)
	ann := s.SignUp("ann")
	for _, asks := range []int{200, 4000} { // A page ends with a full bucket, or with 50 matches.
		s.SetLimits(map[string]any{"member_directory": true, "query_asks": asks})
		var got []string
		for cursor, more := "", true; more; more = cursor != "" {
			page := do[*pb.SearchMemberDirectoryResponse](s, ann, "MemberDirectory.Search", &pb.SearchMemberDirectoryRequest{Words: "sa", Cursor: cursor})
			for _, p := range page.People {
				got = append(got, p.UserId)
			}
			cursor = page.Cursor
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("query_asks = %d: found %v, want %v", asks, got, want)
		}
	}
}
