package easemob

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/service/easemob/payload"
)

// Easemob's limits. The members of its threads are the followers of a native thread.
const (
	maxThreadPage    = 50
	maxThreadMembers = 10 // per request
)

var errThreadNotFound = threadError(404, "thread not found.")

func threadError(status int, description string) error {
	return newError(status, "group_error", "%s", description)
}

func threadRoutes() []route {
	return []route{
		{pattern: "GET thread", serve: listAllThreads},
		{pattern: "GET threads/user/{user}", serve: listUserThreads},
		{pattern: "GET threads/chatgroups/{id}/user/{user}", serve: listUserThreads},
		{pattern: "POST thread", serve: createThread},
		{pattern: "PUT thread/{id}", serve: withThread(renameThread)},
		{pattern: "DELETE thread/{id}", serve: withThread(deleteThread)},
		{pattern: "GET thread/{id}/users", serve: withThread(listThreadMembers)},
		{pattern: "POST thread/{id}/users", serve: withThread(addThreadMembers)},
		{pattern: "DELETE thread/{id}/users", serve: withThread(removeThreadMembers)},
	}
}

// exists reports whether Easemob would know a native thread, which any reader can open without writing in it.
func exists(t *pb.ThreadItem) bool { return t.Name != "" || t.Replies > 0 }

// withThread loads the thread in the path, with the page of members that the parameters select.
func withThread(serve func(*request, *pb.DescribeThreadResponse) (any, error)) func(*request) (any, error) {
	return func(r *request) (any, error) {
		id, err := strconv.ParseUint(r.path("id"), 10, entity.NumberBits)
		if err != nil || id == 0 {
			return nil, errThreadNotFound
		}
		t, err := asTenant[*pb.DescribeThreadResponse](r, &pb.DescribeThreadRequest{
			ConversationId: id, Cursor: r.query("cursor"), Limit: uint32(r.queryInt("limit", maxThreadPage, maxThreadPage)),
		})
		switch {
		case reasonOf(err) == "thread_not_found", err == nil && !exists(t.Thread):
			return nil, errThreadNotFound
		case err != nil:
			return nil, err
		}
		return serve(r, t)
	}
}

func validateThreadName(name text) error {
	switch {
	case name == "":
		return illegalArgument("name is required")
	case utf8.RuneCountInString(string(name)) > conversation.MaxThreadNameChars:
		return threadError(400, "thread name limit reached.")
	}
	return nil
}

func createThread(r *request) (any, error) {
	var p struct {
		Group text `json:"group_id"`
		Root  text `json:"msg_id"`
		Name  text `json:"name"`
		Owner text `json:"owner"`
	}
	if err := r.decode(&p); err != nil {
		return nil, err
	}
	if err := validateThreadName(p.Name); err != nil {
		return nil, err
	}
	group, seq, ok := payload.ParseMessageID(string(p.Root))
	if !ok || formatChatID(group) != string(p.Group) {
		return nil, threadError(400, "msg not belong to group .")
	}
	owner := userID(p.Owner)
	opened, err := asUser[*pb.GetThreadResponse](r, owner, &pb.GetThreadRequest{ConversationId: group, Seq: seq})
	switch {
	case reasonOf(err) == "thread_not_found":
		return nil, threadError(404, "msg not exist, or user not in group.")
	case err != nil:
		return nil, err
	case exists(opened.Thread):
		return nil, threadError(403, "msg already create thread.not allow to create.")
	}
	if err := r.setFollowing(owner, group, seq, pb.ThreadItem_FOLLOWED); err != nil {
		return nil, err
	}
	id := opened.Thread.ThreadId
	err = runAsTenant(r, &pb.SetThreadNameRequest{ConversationId: id, Name: string(p.Name), OwnerId: owner})
	return &response{Data: object{"thread_id": formatChatID(id)}}, err
}

func (r *request) setFollowing(user string, group, root uint64, following pb.ThreadItem_Following) error {
	_, err := asUser[*pb.ThreadResponse](r, user, &pb.FollowThreadRequest{ConversationId: group, Seq: root, Following: following})
	return err
}

func renameThread(r *request, t *pb.DescribeThreadResponse) (any, error) {
	var p struct {
		Name text `json:"name"`
	}
	if err := r.decode(&p); err != nil {
		return nil, err
	}
	if err := validateThreadName(p.Name); err != nil {
		return nil, err
	}
	return &response{Data: object{"name": p.Name}}, runAsTenant(r, &pb.SetThreadNameRequest{ConversationId: t.Thread.ThreadId, Name: string(p.Name)})
}

func deleteThread(r *request, t *pb.DescribeThreadResponse) (any, error) {
	return &response{Data: object{"status": "ok"}}, runAsTenant(r, &pb.ClearThreadRequest{ConversationId: t.Thread.ThreadId})
}

func listThreadMembers(_ *request, t *pb.DescribeThreadResponse) (any, error) {
	return &response{Data: object{"affiliations": append([]string{}, t.FollowerIds...)}, Properties: cursorProperties(t.Cursor)}, nil
}

// setMembers follows or unfollows a thread for the users in the request. The result is false for a user who cannot read it.
func setMembers(r *request, t *pb.DescribeThreadResponse, following pb.ThreadItem_Following) (results []object, err error) {
	users, err := requestedMembers(r)
	if err != nil {
		return nil, err
	}
	if len(users) > maxThreadMembers {
		return nil, threadError(400, "request body reaches limit.")
	}
	for _, user := range users {
		err := r.setFollowing(user, t.ParentId, t.Thread.Seq, following)
		if reason := reasonOf(err); err != nil && reason != "thread_not_found" && reason != "user_not_found" {
			return nil, err
		}
		results = append(results, object{"user": user, "result": err == nil})
	}
	return results, nil
}

func addThreadMembers(r *request, t *pb.DescribeThreadResponse) (any, error) {
	results, err := setMembers(r, t, pb.ThreadItem_FOLLOWED)
	return &response{Data: object{"status": "ok"}, Entities: results}, err
}

func removeThreadMembers(r *request, t *pb.DescribeThreadResponse) (any, error) {
	results, err := setMembers(r, t, pb.ThreadItem_FOLLOWING_UNSPECIFIED)
	return &response{Entities: results}, err
}

// A groupReader returns the group at a cursor, or 0, and the cursor of the next group.
type groupReader func(cursor string) (group uint64, next string, err error)

func listAllThreads(r *request) (any, error) {
	return listThreads(r, "", func(cursor string) (group uint64, next string, err error) {
		page, err := asTenant[*pb.ListGroupsResponse](r, &pb.ListGroupsRequest{Cursor: cursor, Limit: 1})
		if groups := page.GetGroups(); len(groups) > 0 && groups[0].Type == pb.Conversation_GROUP {
			group = groups[0].ConversationId
		}
		return group, page.GetCursor(), err
	})
}

func listUserThreads(r *request) (any, error) {
	user := userID(r.path("user"))
	if err := r.requireRegistered(user); err != nil {
		return nil, err
	}
	return listThreads(r, user, func(cursor string) (group uint64, next string, err error) {
		if r.path("id") != "" {
			group, _ = strconv.ParseUint(r.path("id"), 10, entity.NumberBits) // An invalid ID has no threads.
			return group, "", nil
		}
		page, err := asTenant[*pb.JoinedGroupsResponse](r, &pb.JoinedGroupsRequest{UserId: user, Cursor: cursor, Limit: 1})
		if groups := page.GetGroups(); len(groups) > 0 {
			group = groups[0].ConversationId
		}
		return group, page.GetCursor(), err
	})
}

// listThreads responds with the threads that a user follows, or with all threads if user is empty. It lists one group
// after another, so its cursor is a seq in a group, a period, and that group's cursor.
func listThreads(r *request, user string, nextGroup groupReader) (any, error) {
	if r.query("sort") == "asc" {
		return nil, illegalArgument("sort must be desc")
	}
	read := func(cursor string, limit uint32) (items []object, next string, err error) {
		seq, groupCursor, _ := strings.Cut(cursor, ".")
		before, _ := strconv.ParseUint(seq, 10, 64) // Zero starts at the latest thread.
		group, next, err := nextGroup(groupCursor)
		if next != "" {
			next = "0." + next
		}
		if err != nil || group == 0 {
			return nil, next, err
		}
		page, err := callWithKey[*pb.ListThreadsResponse](r, user, &pb.ListThreadsRequest{ConversationId: group, Before: before, Limit: limit})
		if err != nil && reasonOf(err) != "conversation_not_found" {
			return nil, "", err
		}
		for _, t := range page.GetThreads() {
			if user == "" || t.Following != 0 {
				items = append(items, threadEntity(group, t))
			}
		}
		if page.GetBefore() != 0 {
			next = strconv.FormatUint(page.Before, 10) + "." + groupCursor
		}
		return items, next, nil
	}
	items, next, err := collectPages(r.query("cursor"), r.queryInt("limit", maxThreadPage, maxThreadPage), read)
	return &response{Entities: append([]object{}, items...), Properties: cursorProperties(next)}, err
}

func threadEntity(group uint64, t *pb.ThreadItem) object {
	return object{
		"id": formatChatID(t.ThreadId), "name": t.Name, "owner": t.OwnerId, "created": t.CreatedAt,
		"groupId": formatChatID(group), "msgId": payload.MessageID(group, t.Seq),
	}
}

// cursorProperties omits the cursor on the last page.
func cursorProperties(cursor string) object {
	if cursor == "" {
		return object{}
	}
	return object{"cursor": cursor}
}
