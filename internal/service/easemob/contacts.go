package easemob

import (
	"kith.example/actors/pb"
)

const (
	// maxBlockPage matches Easemob's limit.
	maxBlockPage = 50
)

func contactRoutes() []route {
	return []route{
		{pattern: "GET users/{user}/contacts/users", serve: withUser(listContacts)},
		{pattern: "POST users/{user}/contacts/users/{other}", serve: withPair(addContact)},
		{pattern: "DELETE users/{user}/contacts/users/{other}", serve: withPair(removeContact)},
		{pattern: "GET users/{user}/blocks/users", serve: withUser(listBlockedContacts)},
		{pattern: "POST users/{user}/blocks/users", serve: withUser(blockContacts)},
		{pattern: "DELETE users/{user}/blocks/users/{other}", serve: withPair(unblockContact)},
	}
}

// withPair calls change if both {user} and {other} exist, and responds with {other}.
func withPair(change func(r *request, user, other string) error) func(*request) (any, error) {
	return withUser(func(r *request, u *userEntity) (any, error) {
		other, err := r.loadUser(userID(r.path("other")))
		if err != nil {
			return nil, err
		}
		return &response{Entities: []*userEntity{other}}, change(r, u.Username, other.Username)
	})
}

func listContacts(r *request, u *userEntity) (any, error) {
	var ids []string
	for cursor := ""; ; { // max_friends limits the pages.
		page, err := asUser[*pb.ListFriendsResponse](r, u.Username, &pb.ListFriendsRequest{Cursor: cursor})
		if err != nil {
			return nil, err
		}
		for _, f := range page.Friends {
			ids = append(ids, f.UserId)
		}
		cursor = page.Cursor
		if cursor == "" {
			return listResponse(ids), nil
		}
	}
}

func addContact(r *request, user, other string) error {
	_, err := asTenant[*pb.AddFriendResponse](r, &pb.AddFriendRequest{UserId: user, FriendUserId: other})
	if reasonOf(err) == "too_many_friends" {
		return newError(403, "exceed_limit", "user contact number exceed limit")
	}
	if err == nil {
		r.awaitFriendship(user, other, true)
		r.awaitFriendship(other, user, true)
	}
	return err
}

func removeContact(r *request, user, other string) error {
	_, err := asUser[*pb.RemoveFriendResponse](r, user, &pb.RemoveFriendRequest{UserId: other})
	if err == nil {
		r.awaitFriendship(other, user, false)
	}
	return err
}

// awaitFriendship waits until a change has reached user's friend list, because backends expect to read their
// own writes. It gives up silently, because the change is already durable.
func (r *request) awaitFriendship(user, other string, want bool) {
	pollUntil(func() bool {
		side, err := asTenant[*pb.CheckFriendResponse](r, &pb.CheckFriendRequest{UserId: user, FriendUserId: other})
		return err != nil || side.Friend == want
	})
}

// listBlockedContacts returns one page if pageSize is set, and otherwise all blocked users.
func listBlockedContacts(r *request, u *userEntity) (any, error) {
	var ids []string
	limit := uint32(r.queryInt("pageSize", 0, maxBlockPage))
	for cursor := r.query("cursor"); ; {
		page, err := asUser[*pb.ListBlockedResponse](r, u.Username, &pb.ListBlockedRequest{Cursor: cursor, Limit: limit})
		if err != nil {
			return nil, err
		}
		for _, blocked := range page.People {
			ids = append(ids, blocked.UserId)
		}
		cursor = page.Cursor
		if cursor == "" || limit > 0 {
			resp := listResponse(ids)
			resp.Cursor = cursor
			return resp, nil
		}
	}
}

func blockContacts(r *request, u *userEntity) (any, error) {
	names, err := r.decodeUsernames()
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, name := range names {
		other, err := r.loadUser(userID(name))
		if err != nil {
			return nil, err
		}
		ids = append(ids, other.Username)
	}
	for _, id := range ids {
		if _, err := asUser[*pb.BlockResponse](r, u.Username, &pb.BlockRequest{UserId: id}); err != nil {
			return nil, err
		}
	}
	return &response{Data: ids}, nil
}

func unblockContact(r *request, user, other string) error {
	_, err := asUser[*pb.UnblockResponse](r, user, &pb.UnblockRequest{UserId: other})
	return err
}
