// Package livefixes accepts the positions of live locations from a phone's native code.
//
// A locked Android phone holds back the traffic of the app's web view, so a plugin posts each fix itself. The plugin
// cannot refresh an access token, and stores its headers unencrypted. It therefore gets a token that can only move one
// live location.
package livefixes

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/auth"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
)

const (
	// maxBodyBytes limits a request. A fix has about 250 bytes.
	maxBodyBytes = 4 << 10
	// maxTokens limits the tokens of one request. It exceeds a user's limit on simultaneous live locations.
	maxTokens = 16
	// fullCircle is north in a LivePoint, where zero means unknown.
	fullCircle = 360
)

// A Service serves the routes under /v1/live.
type Service struct {
	// Secret is the store's secret, from which the tokens' keys are derived.
	Secret entity.Secret

	now func() time.Time
}

// Mount adds the routes to h.
func (s *Service) Mount(h *httpapi.Server) error {
	s.now = h.Now
	post := []string{http.MethodPost}
	return h.Mount(
		httpapi.Route{Path: "/v1/live/token", Name: "live_token", Methods: post, Rules: "Live.Move", MaxBodyBytes: maxBodyBytes, Serve: s.issueToken},
		httpapi.Route{Path: "/v1/live/fix", Name: "live_fix", Methods: post, MaxBodyBytes: maxBodyBytes, Serve: s.acceptFix},
	)
}

// A share identifies a live location, with the alert radius that each of its updates must repeat.
type share struct {
	ConversationID uint64 `json:"conversation_id"`
	Seq            uint64 `json:"seq"`
	NearMetres     uint32 `json:"near_m"`
}

// issueToken responds with a token for a live location that the calling device has started.
func (s *Service) issueToken(x *httpapi.Exchange) *httpapi.Problem {
	if x.Caller.Key() != "" { // The token would outlive the key.
		return httpapi.ProblemOf(errLiveTokenDenied)
	}
	var want share
	if json.Unmarshal(x.Body, &want) != nil {
		return httpapi.ProblemOf(entity.ErrFieldInvalid.With("body", "must be a JSON object with the numbers conversation_id, seq and near_m"))
	}
	reply, p := x.Call(&pb.OwnLiveRequest{})
	if p != nil {
		return p
	}
	for _, own := range reply.(*pb.OwnLiveResponse).Live {
		if !own.Here || own.ConversationId != want.ConversationID || own.Seq != want.Seq {
			continue
		}
		token, err := s.sign(x.Caller, want, time.UnixMilli(own.Until))
		if err == nil {
			err = x.WriteJSON(map[string]string{"token": token})
		}
		if err != nil {
			return httpapi.ProblemOf(err)
		}
		return nil
	}
	return httpapi.ProblemOf(errLiveTokenDenied)
}

// A fix is the Location object of @capgo/background-geolocation. Unknown values are null.
type fix struct {
	Latitude  *float64 `json:"latitude"`
	Longitude *float64 `json:"longitude"`
	Accuracy  float64  `json:"accuracy"` // in meters
	Bearing   *float64 `json:"bearing"`  // in degrees from north
}

// point returns a position for Live.Move, which checks its ranges.
func (f fix) point() *pb.LivePoint {
	p := &pb.LivePoint{Latitude: *f.Latitude, Longitude: *f.Longitude}
	p.AccuracyM = uint32(min(max(math.Ceil(f.Accuracy), 0), math.MaxUint32))
	if f.Bearing != nil && *f.Bearing >= 0 && *f.Bearing <= fullCircle {
		p.Heading = cmp.Or(uint32(math.Round(*f.Bearing)), fullCircle)
	}
	return p
}

// acceptFix moves the live location of each token in the Authorization header, because a phone has only one watcher.
// It fails only if none has moved.
func (s *Service) acceptFix(x *httpapi.Exchange) *httpapi.Problem {
	list, ok := strings.CutPrefix(x.Header("Authorization"), "Bearer ")
	if !ok {
		return httpapi.ProblemOf(auth.ErrTokenRequired)
	}
	if strings.Count(list, ",") >= maxTokens {
		return httpapi.ProblemOf(entity.ErrFieldInvalid.With("Authorization", fmt.Sprintf("must have at most %d tokens", maxTokens)))
	}
	var f fix
	if json.Unmarshal(x.Body, &f) != nil || f.Latitude == nil || f.Longitude == nil { // The decoder's error could quote a coordinate.
		return httpapi.ProblemOf(entity.ErrFieldInvalid.With("body", "must be a JSON object with the numbers latitude and longitude"))
	}
	var failure *httpapi.Problem
	moved := false
	for token := range strings.SplitSeq(list, ",") {
		p := s.move(x, strings.TrimSpace(token), f.point())
		moved = moved || p == nil
		failure = cmp.Or(failure, p)
	}
	if !moved {
		return failure
	}
	x.Ctx.SetStatusCode(http.StatusNoContent)
	return nil
}

// move calls Live.Move, which fails once sharing has ended or the device has been signed out.
func (s *Service) move(x *httpapi.Exchange, token string, point *pb.LivePoint) *httpapi.Problem {
	c, err := s.verify(token)
	if err != nil {
		return httpapi.ProblemOf(errLiveTokenInvalid)
	}
	x.Caller = c.caller()
	req := &pb.MoveLiveRequest{ConversationId: c.ConversationID, Seq: c.Seq, Point: point, NearM: c.NearMetres}
	_, p := x.CallLimited(ratelimit.LiveFixesOf(x.Caller), req)
	return p
}
