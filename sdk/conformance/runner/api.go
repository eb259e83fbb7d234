package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
)

// The SDK runs on the user's phone, and the runner calls the server from the user's laptop.
const sdkDevice, runnerDevice = "phone", "laptop"

var apiClient = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: floodWorkers, IdleConnTimeout: 10 * time.Second}}

// call calls a method over HTTP, bypassing the proxy. An empty user sends no token.
func (s *server) call(ctx context.Context, user, method string, request, response any) error {
	return s.callAs(ctx, identity{"main", user, runnerDevice}, method, request, response)
}

func (s *server) callAs(ctx context.Context, id identity, method string, request, response any) error {
	header := http.Header{}
	if id.user != "" {
		header.Set("Authorization", "Bearer "+s.token(id, time.Now().Add(time.Hour)))
	}
	return s.post(ctx, header, method, request, response)
}

// post sends a request with the credentials in header, and repeats it after temporary errors.
func (s *server) post(ctx context.Context, header http.Header, method string, request, response any) error {
	ctx, cancel := context.WithTimeout(ctx, 2**timeout)
	defer cancel()
	requestID := rand.Text()
	return eventually(ctx, func() error {
		req, err := http.NewRequestWithContext(ctx, "POST", s.urls.Load().HTTP+"/v1/"+method, strings.NewReader(encode(request)))
		if err != nil {
			return err
		}
		req.Header = http.Header{"Content-Type": {"application/json"}, "Idempotency-Key": {requestID}}
		maps.Copy(req.Header, header)
		res, err := apiClient.Do(req)
		if err != nil {
			return err
		}
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		switch {
		case err != nil:
			return err
		case res.StatusCode == http.StatusTooManyRequests, res.StatusCode >= http.StatusServiceUnavailable:
			return mismatch{method, string(body), "success"}
		case res.StatusCode != http.StatusOK:
			return fmt.Errorf("%s: %s", method, body)
		case response == nil:
			return nil
		}
		return json.Unmarshal(body, response)
	})
}

// newUser returns an unused user ID. The server creates the user on their first call.
func newUser(name string) string { return name + "_" + strings.ToLower(rand.Text()[:8]) }

// startGroup creates an open group, owned by the first member. Chat lists show it a moment later.
func (s *server) startGroup(ctx context.Context, name string, members ...string) (chatID, error) {
	var group struct {
		ID chatID `json:"conversation_id"`
	}
	if err := s.call(ctx, members[0], "Groups.Create", object{"name": name, "join_rule": "OPEN", "encrypted": s.encrypts}, &group); err != nil {
		return 0, err
	}
	for _, user := range members[1:] {
		if err := s.call(ctx, user, "Groups.Join", group, nil); err != nil {
			return 0, err
		}
	}
	return group.ID, nil
}

// createGroup is like startGroup, but waits until all members list the group.
func (s *server) createGroup(ctx context.Context, name string, members ...string) (chatID, error) {
	id, err := s.startGroup(ctx, name, members...)
	if err != nil {
		return 0, err
	}
	return id, eventually(ctx, func() error {
		for _, user := range members {
			chats, _, err := s.chats(ctx, user)
			if err != nil {
				return err
			}
			if !slices.ContainsFunc(chats, func(c chat) bool { return c.ID == id }) {
				return mismatch{"the chats of " + user, chats, object{"includes": id}}
			}
		}
		return nil
	})
}

type event struct {
	Type, By string
	Seq      uint64
	Body     struct {
		From    uint64 // Of a Hole.
		Revoked bool
		Content struct {
			Text      struct{ Text string }
			Encrypted struct{ Quiet bool } // An edit or a reaction.
		}
	}
}

// chats returns a user's chat list and unread total. Direct chats have no title.
func (s *server) chats(ctx context.Context, user string) (chats []chat, unread int, err error) {
	for cursor := ""; ; {
		var page struct {
			Cursor  string
			Totals  struct{ Unread int }
			Dialogs []struct {
				ID    chatID `json:"conversation_id"`
				Info  struct{ Name string }
				State struct {
					Unread int
					Last   event
				}
			}
		}
		if err := s.call(ctx, user, "Dialogs.List", object{"cursor": cursor, "totals": cursor == ""}, &page); err != nil {
			return nil, 0, err
		}
		unread += page.Totals.Unread
		for _, d := range page.Dialogs {
			chats = append(chats, chat{d.ID, d.Info.Name, d.State.Unread, d.State.Last.Body.Content.Text.Text})
		}
		cursor = page.Cursor
		if cursor == "" {
			return chats, unread, nil
		}
	}
}

// history returns a chat's latest messages, oldest first: at least count of them, or all. Encrypted ones have no text.
func (s *server) history(ctx context.Context, user string, id chatID, count int) (list []message, err error) {
	request := object{"conversation_id": id, "limit": 100}
	for more := true; more && len(list) < count; {
		var page struct {
			Events []event
			More   bool `json:"more_before"`
		}
		if err := s.call(ctx, user, "Messages.History", request, &page); err != nil {
			return nil, err
		}
		for _, e := range slices.Backward(page.Events) {
			request["before"] = e.Seq
			if e.Type == "Hole" {
				request["before"] = e.Body.From
			} else if !e.Body.Revoked && !e.Body.Content.Encrypted.Quiet {
				list = append(list, message{ID: fmt.Sprint(e.Seq), Seq: e.Seq, Sender: e.By, Text: e.Body.Content.Text.Text, Status: "sent"})
			}
		}
		more = page.More
	}
	slices.Reverse(list)
	return list, nil
}
