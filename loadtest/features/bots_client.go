package features

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"

	"kith.example/actors/entity"
	"kith.example/loadtest"
)

// A loadBot is a bot that polls for updates and verifies their order.
type loadBot struct {
	load          *botLoad
	userID, token string
	offset        int64
	lastMessage   map[int64]int64 // the last message ID, by chat ID
}

// createBots creates bots that read all messages.
func (l *botLoad) createBots(ctx context.Context, count int) ([]*loadBot, error) {
	bots := make([]*loadBot, count)
	first := l.created
	l.created += count
	return bots, l.each(ctx, "creating bots", count, func(n int) error {
		token, err := l.server.Token(loadtest.UserName(BotLoadUsers + (first+n)/MaxBots))
		if err != nil {
			return err
		}
		username := fmt.Sprintf("load%d_bot", first+n)
		var created struct{ Token string }
		err = l.post(ctx, "/v1/BotTokens.CreateBot", token, fmt.Sprintf(`{"username":%q,"settings":{"name":"Load","reads_messages":true}}`, username), &created)
		bots[n] = &loadBot{load: l, userID: entity.BotPrefix + username, token: created.Token, lastMessage: map[int64]int64{}}
		return err
	})
}

// receive polls until count text messages have arrived, and adds each to total.
func (b *loadBot) receive(ctx context.Context, count int, total *atomic.Int64) error {
	for count > 0 {
		var reply struct {
			Result []struct {
				ID      int64 `json:"update_id"`
				Message struct {
					ID   int64 `json:"message_id"`
					Chat struct{ ID int64 }
					Text string
				}
			}
		}
		if err := b.load.post(ctx, "/bot"+b.token+"/getUpdates", "", fmt.Sprintf(`{"offset":%d,"timeout":50}`, b.offset), &reply); err != nil {
			return fmt.Errorf("getUpdates: %w", err)
		}
		if len(reply.Result) == 0 {
			return fmt.Errorf("%s timed out with %d updates missing", b.userID, count)
		}
		for _, u := range reply.Result {
			m := u.Message
			b.offset = u.ID + 1
			if m.Text == "" {
				continue
			}
			if last := b.lastMessage[m.Chat.ID]; m.ID <= last {
				return fmt.Errorf("%s received message %d after message %d", b.userID, m.ID, last)
			}
			b.lastMessage[m.Chat.ID] = m.ID
			count--
			total.Add(1)
		}
	}
	return nil
}

// post sends a JSON request, with a bearer token unless it is empty.
func (l *botLoad) post(ctx context.Context, path, token, body string, reply any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, l.server.HTTP+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := l.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("the server returned %s: %.300s", resp.Status, text)
	}
	return json.Unmarshal(text, reply)
}
