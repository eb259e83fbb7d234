package kith

import (
	"context"
	"errors"
	"time"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/transport"
)

// threadsPause is the minimum time between refreshes of thread lists, which other users' replies trigger.
const threadsPause = 500 * time.Millisecond

// Following is the user's interest in a thread.
type Following = api.ThreadItem_Following

// The arguments of [Client.SetThreadFollowing]. Mentions notify the user in every state.
const (
	NotFollowed = api.ThreadItem_FOLLOWING_UNSPECIFIED
	Followed    = api.ThreadItem_FOLLOWED // replies count as unread, and notify the user
	Muted       = api.ThreadItem_MUTED    // replies count as unread
)

// thread is the state of an opened thread. A sync does not cover it, so its log lasts only while a timeline is open.
type thread struct {
	messageLog
	chatID, root uint64
	epoch        string // of the subscription that the log follows, or empty
	read         uint64 // the last read marker that was queued
}

// threadList is the state shared by the watchers of a chat's threads.
type threadList struct {
	watchers int
	stale    bool
	items    []*api.ThreadItem
	changed  notifier
}

// OpenThread returns the ID of a message's thread, and creates the thread if necessary. Use the ID like a chat's, with
// [Client.Timeline], [Client.Send] and the other methods for messages. It needs a connection. It fails with the reason
// "thread_not_found" if the message is deleted or hidden, or is not in an unencrypted group or a channel.
func (c *Client) OpenThread(ctx context.Context, chatID, seq uint64) (threadID uint64, err error) {
	resp, err := Call(ctx, c, api.ThreadsOpen, &api.GetThreadRequest{ConversationId: chatID, Seq: seq})
	if err != nil {
		return 0, err
	}
	threadID = resp.GetThread().GetThreadId()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.threads[threadID] == nil {
		c.threads[threadID] = &thread{chatID: chatID, root: seq}
	}
	return threadID, nil
}

// SetThreadFollowing follows, mutes or unfollows the thread of a message. It needs a connection.
func (c *Client) SetThreadFollowing(ctx context.Context, chatID, seq uint64, following Following) error {
	_, err := Call(ctx, c, api.ThreadsSetFollowing, &api.FollowThreadRequest{ConversationId: chatID, Seq: seq, Following: following})
	c.mu.Lock()
	defer c.mu.Unlock()
	c.invalidateThreads(chatID)
	return err
}

// WatchThreads returns the latest 50 threads of a group or channel, newest root first, until ctx is done. The list has
// reply and unread counts, and is not stored offline. In a large chat, it updates only while the chat's timeline is open.
// For older threads, call [api.ThreadsList].
func (c *Client) WatchThreads(ctx context.Context, chatID uint64) Observable[[]*api.ThreadItem] {
	c.mu.Lock()
	defer c.mu.Unlock()
	list := c.threadLists[chatID]
	if list == nil {
		list = &threadList{}
		c.threadLists[chatID] = list
		c.invalidateThreads(chatID)
	}
	list.watchers++
	lifetime, cancel := context.WithCancel(c.ctx)
	context.AfterFunc(ctx, func() {
		cancel()
		c.mu.Lock()
		defer c.mu.Unlock()
		list.watchers--
		if list.watchers == 0 {
			delete(c.threadLists, chatID)
		}
	})
	return Observable[[]*api.ThreadItem]{c, lifetime, &list.changed, func() []*api.ThreadItem { return list.items }}
}

// invalidateThreads schedules a refresh of a chat's thread list, or of all lists if chatID is 0. c.mu must be held.
func (c *Client) invalidateThreads(chatID uint64) {
	for id, list := range c.threadLists {
		if chatID == 0 || id == chatID {
			list.stale = true
			c.needThreads.fire()
		}
	}
}

// refreshThreads fetches the stale thread lists.
func (c *Client) refreshThreads(ctx context.Context) (err error) {
	stale := map[uint64]*threadList{}
	c.mu.Lock()
	for id, list := range c.threadLists {
		if list.stale {
			list.stale = false
			stale[id] = list
		}
	}
	c.mu.Unlock()
	for id, list := range stale {
		resp, failure := Call(ctx, c, api.ThreadsList, &api.ListThreadsRequest{ConversationId: id})
		c.mu.Lock()
		if shouldWait(failure) || ctx.Err() != nil {
			list.stale = true
			err = errors.Join(err, failure)
		} else {
			list.items = resp.GetThreads() // Empty if the user has lost access.
			list.changed.notify()
		}
		c.mu.Unlock()
	}
	return err
}

// threadPosition returns the position from which a subscription continues an open thread's log. It is zero for other channels.
func (c *Client) threadPosition(channel string) transport.Position {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t := c.threads[chatOfChannel(channel)]; t != nil && t.epoch != "" {
		return transport.Position{Epoch: t.epoch, Seq: t.through}
	}
	return transport.Position{}
}

// restartThread drops a thread's messages, and continues at a position. It ignores other IDs. c.mu must be held.
func (c *Client) restartThread(id uint64, at transport.Position) {
	if t := c.threads[id]; t != nil {
		t.restart(at.Seq)
		t.epoch = at.Epoch
		c.invalidateStreams(id)
		c.needHistory.fire()
		c.chatChanged(id)
	}
}

// markThreadRead queues a read marker, and reports whether the ID is a thread's.
func (c *Client) markThreadRead(id uint64) bool {
	c.mu.Lock()
	t := c.threads[id]
	if t == nil || t.through <= t.read {
		c.mu.Unlock()
		return t != nil
	}
	t.read = t.through
	req := &api.MarkThreadReadRequest{ConversationId: t.chatID, Seq: t.root, Through: t.through}
	c.mu.Unlock()
	_, err := Enqueue(c, api.ThreadsMarkRead, req)
	c.report(err)
	return true
}
