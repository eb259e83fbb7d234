// Package livekit issues access tokens for a LiveKit server, and disconnects participants who have left their
// call. It uses LiveKit's JSON API directly, because the SDK has far more dependencies than four methods justify.
package livekit

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"kith.example/internal/outbound"
)

const (
	// TokenTTL is the time that a client has to connect. LiveKit renews the tokens of connected clients.
	TokenTTL = time.Minute

	// requestTimeout limits each request to LiveKit.
	requestTimeout = 10 * time.Second
	// maxResponseBytes is enough for a list of about 10,000 rooms.
	maxResponseBytes = 16 << 20
)

// A Room identifies a call.
type Room struct {
	Tenant             uint32
	Conversation, Call uint64
}

// A Client accesses one LiveKit server. It is safe for concurrent use.
type Client struct {
	Config
	Transport http.RoundTripper
	Skip      func(Room) bool // if set, selects the rooms that Sweep leaves to another node
}

// object is a JSON object.
type object = map[string]any

// Token returns an access token with which a participant can send and receive media in one room.
func (c Config) Token(room Room, participant uint32) (string, error) {
	return c.sign(identity(participant), object{"roomJoin": true, "room": c.roomName(room), "canPublishData": false})
}

// Sweep closes the rooms of ended calls, and disconnects participants who are no longer in their call. joined
// returns a call's participant IDs, or none if it has ended. If joined fails, the room is left unchanged.
//
// Call Sweep periodically, because LiveKit lets a removed participant reconnect with the same token.
func (c Client) Sweep(ctx context.Context, joined func(context.Context, Room) ([]uint32, error)) error {
	var list struct{ Rooms []struct{ Name string } }
	if err := c.call(ctx, "ListRooms", object{"roomList": true}, object{}, &list); err != nil {
		return err
	}
	var last error
	for _, r := range list.Rooms {
		if room, ok := c.parseRoom(r.Name); ok && (c.Skip == nil || !c.Skip(room)) {
			if err := c.sweepRoom(ctx, room, joined); err != nil {
				last = err
			}
		}
	}
	return last
}

func (c Client) sweepRoom(ctx context.Context, room Room, joined func(context.Context, Room) ([]uint32, error)) error {
	name := c.roomName(room)
	admin := object{"roomAdmin": true, "room": name}
	// Ask LiveKit first. In the other order, a participant who joins in between would be removed.
	var list struct{ Participants []struct{ Identity string } }
	if err := c.call(ctx, "ListParticipants", admin, object{"room": name}, &list); err != nil {
		return err
	}
	ids, err := joined(ctx, room)
	if err != nil {
		return fmt.Errorf("read call: %w", err)
	}
	if len(ids) == 0 {
		return c.call(ctx, "DeleteRoom", object{"roomCreate": true}, object{"room": name}, &struct{}{})
	}
	for _, p := range list.Participants {
		if !slices.ContainsFunc(ids, func(id uint32) bool { return identity(id) == p.Identity }) {
			err = errors.Join(err, c.call(ctx, "RemoveParticipant", admin, object{"room": name, "identity": p.Identity}, &struct{}{}))
		}
	}
	return err
}

// call calls a method of LiveKit's RoomService. A room or participant that is already gone is not an error.
func (c Client) call(ctx context.Context, method string, grant, request object, response any) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	token, err := c.sign("", grant)
	if err != nil {
		return err
	}
	body, _ := json.Marshal(request) // Strings always encode.
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.httpOrigin()+"/twirp/livekit.RoomService/"+method, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", "application/json")
	resp, err := c.Transport.RoundTrip(req)
	if err != nil {
		_, err = outbound.Classify(err)
		return fmt.Errorf("%s: %w", method, err)
	}
	defer resp.Body.Close()
	decoder := json.NewDecoder(io.LimitReader(resp.Body, maxResponseBytes))
	if resp.StatusCode == http.StatusOK {
		return decoder.Decode(response)
	}
	var failure struct{ Code string }
	if decoder.Decode(&failure) == nil && failure.Code == "not_found" {
		return nil
	}
	return fmt.Errorf("%s: status %d %s", method, resp.StatusCode, http.StatusText(resp.StatusCode))
}

func (c Config) sign(subject string, grant object) (string, error) {
	claims := jwt.MapClaims{"iss": c.APIKey, "sub": subject, "exp": time.Now().Add(TokenTTL).Unix(), "video": grant}
	return jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(c.APISecret))
}

// roomPrefix distinguishes this deployment's rooms from others on the same LiveKit server.
func (c Config) roomPrefix() string { return "kith-" + c.APIKey + "-" }

func (c Config) roomName(r Room) string {
	return fmt.Sprintf("%s%d-%d-%d", c.roomPrefix(), r.Tenant, r.Conversation, r.Call)
}

func (c Config) parseRoom(name string) (r Room, ok bool) {
	_, err := fmt.Sscanf(strings.TrimPrefix(name, c.roomPrefix()), "%d-%d-%d", &r.Tenant, &r.Conversation, &r.Call)
	return r, err == nil && c.roomName(r) == name
}

func identity(participant uint32) string { return strconv.FormatUint(uint64(participant), 10) }
