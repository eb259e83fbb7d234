package easemob

import (
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Backends expect to read their own writes, but lists on other entities are updated by tells. Endpoints
// therefore wait for those lists before they respond. The change is already durable, so an error or a timeout
// only ends the wait.

const (
	// maxPollPause ends the backoff of pollUntil, after about two seconds in total.
	maxPollPause = 1024 * time.Millisecond
	// newestChatsPolled is the page size with which awaitListed looks for a new chat.
	newestChatsPolled = 10
)

// pollUntil calls done with exponential backoff until it returns true or the backoff ends.
func pollUntil(done func() bool) {
	for pause := 2 * time.Millisecond; !done() && pause <= maxPollPause; pause *= 2 {
		time.Sleep(pause)
	}
}

// awaitJoined waits until the group has entered or left each user's list of groups.
func (g *groupChat) awaitJoined(want bool, users ...string) {
	pollUntil(func() bool {
		for ; len(users) > 0; users = users[1:] {
			page, err := asTenant[*pb.JoinedGroupsResponse](g.r, &pb.JoinedGroupsRequest{UserId: users[0], Cursor: entity.Cursor(g.id - 1), Limit: 1})
			if err == nil && want != (len(page.Groups) > 0 && page.Groups[0].ConversationId == g.id) {
				return false
			}
		}
		return true
	})
}

// awaitListed waits until a chat that was created after start is on the first page of its list, or other new
// chats fill that page.
func awaitListed(id uint64, start time.Time, firstPage func() ([]*pb.ListedConversation, error)) {
	pollUntil(func() bool {
		chats, err := firstPage()
		return err != nil || len(chats) == newestChatsPolled && chats[len(chats)-1].CreatedAt >= start.UnixMilli() ||
			slices.ContainsFunc(chats, func(c *pb.ListedConversation) bool { return c.ConversationId == id })
	})
}
