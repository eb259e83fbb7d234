package features_test

import (
	"fmt"
	"slices"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

func TestDirectory_PagesAreInCreationOrder(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	app := entity.KeyCaller(1, "shop", "")
	var want, users, owners []string
	for i := range 50 {
		want = append(want, fmt.Sprint("user", i))
		s.CreateGroup(s.SignUp(want[i]))
	}
	userPage := &pb.ListUsersResponse{}
	groupPage := &pb.ListGroupsResponse{}
	for range len(want) / 2 {
		userPage = do[*pb.ListUsersResponse](s, app, "Users.List", &pb.ListUsersRequest{Cursor: userPage.Cursor, Limit: 2})
		for _, u := range userPage.Users {
			users = append(users, u.UserId)
		}
		groupPage = do[*pb.ListGroupsResponse](s, app, "Groups.List", &pb.ListGroupsRequest{Cursor: groupPage.Cursor, Limit: 2})
		for _, g := range groupPage.Groups {
			owners = append(owners, g.OwnerId)
		}
	}
	if !slices.Equal(users, want) || userPage.Cursor != "" {
		t.Errorf("users = %v with cursor %q, want %v and no cursor", users, userPage.Cursor, want)
	}
	slices.Reverse(want)
	if !slices.Equal(owners, want) || groupPage.Cursor != "" {
		t.Errorf("owners = %v with cursor %q, want %v and no cursor", owners, groupPage.Cursor, want)
	}
}

// The sweeps' tells go to a second server, whose directory is empty as after an upgrade.
func TestDirectory_SweepAddsExistingEntities(t *testing.T) {
	t.Parallel()
	s, upgraded := newServer(t), newServer(t)
	ann := s.SignUp("ann")
	p, _ := policy.Profile("dev")
	for _, ref := range []entity.Ref{ann.Ref(), entity.Conversation(1, s.CreateGroup(ann)), entity.Conversation(1, s.createRoom(ann))} {
		m := entity.NewMemory(ref, func() (entity.Reader, func()) { return s.Rows(), func() {} })
		for _, tell := range m.Sweep(s.Registry, entity.Env{Now: s.Now(), Policy: &p}).Tells {
			if _, err := upgraded.Call(&tell.Call); err != nil {
				t.Fatal(err)
			}
		}
	}
	if got := upgraded.CountRows("DirectoryItem"); got != 3 {
		t.Errorf("the directory has %d items, want 3", got)
	}
}
