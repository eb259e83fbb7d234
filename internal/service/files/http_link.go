package files

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"time"

	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
)

// fileLinkTTL is the maximum lifetime of a file link.
const fileLinkTTL = time.Hour

// fileLink is the content of a URL for clients that cannot send a token, such as media players. It
// holds the creator's token and the file's location, encrypted, so each request is authorized as
// the creator. The key is in memory only: clients request new links after a restart. The nodes of a
// cluster share one key.
type fileLink struct {
	Until         int64          `json:"t"` // Unix seconds, by Service.now
	Place         []byte         `json:"p"`
	Authorization string         `json:"a,omitempty"`
	User          string         `json:"u,omitempty"` // the user that a server key acts as
	Owner         *entity.Caller `json:"o,omitempty"` // replaces Authorization and User in virus scanner links
}

func newLinkCipher(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

func randomLinkKey() []byte {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // rand.Read never fails.
	return key
}

// SetLinkKey sets the 32-byte key that a cluster's nodes share to encrypt file links. Links created with
// this node's own key remain valid on this node.
func (s *Service) SetLinkKey(key []byte) error {
	shared, err := newLinkCipher(key)
	if err == nil {
		s.sharedLinks.Store(&shared)
	}
	return err
}

// linkCipher returns the cipher for new links.
func (s *Service) linkCipher() cipher.AEAD {
	if shared := s.sharedLinks.Load(); shared != nil {
		return *shared
	}
	return s.links
}

func (s *Service) unseal(sealed []byte, ref string) ([]byte, error) {
	if text, err := s.linkCipher().Open(nil, nil, sealed, []byte(ref)); err == nil {
		return text, nil
	}
	return s.links.Open(nil, nil, sealed, []byte(ref))
}

// createLink implements Files.Link.
func (s *Service) createLink(info *httpapi.RequestInfo, place *pb.FilePlace) (*pb.LinkFileResponse, error) {
	if _, err := s.Find(info.Caller, place, Original); err != nil {
		return nil, err
	}
	return &pb.LinkFileResponse{
		Path: s.seal(fileLink{
			Authorization: info.Header(fasthttp.HeaderAuthorization),
			User:          info.Header(httpapi.UserHeader),
		}, place),
	}, nil
}

// ScannerLink returns a path from which a virus scanner can download a file that is awaiting its scan.
func (s *Service) ScannerLink(owner entity.Caller, ref string) string {
	return s.seal(fileLink{Owner: &owner}, &pb.FilePlace{Ref: ref})
}

func (s *Service) seal(l fileLink, place *pb.FilePlace) string {
	l.Until = s.now().Add(fileLinkTTL).Unix()
	// Marshaling cannot fail.
	l.Place, _ = proto.Marshal(&pb.FilePlace{
		ConversationId: place.ConversationId,
		Seq:            place.Seq,
		UserId:         place.UserId,
		CaseId:         place.CaseId,
	})
	text, _ := json.Marshal(l)
	return filesPath + place.Ref + "?link=" + base64.RawURLEncoding.EncodeToString(s.linkCipher().Seal(nil, nil, text, []byte(place.Ref)))
}

// withFileLink finds the downloadTarget in the URL. If the URL contains an encrypted link, the location and the
// credentials come from that link.
func (s *Service) withFileLink(next httpapi.HandlerFunc) httpapi.HandlerFunc {
	return func(x *httpapi.Exchange) *httpapi.Problem {
		sealed := x.Ctx.QueryArgs().Peek("link")
		if sealed == nil {
			place, p := filePlace(x)
			if p != nil {
				return p
			}
			x.Ctx.SetUserValue(downloadTargetKey{}, downloadTarget{place: place})
			return next(x)
		}
		var l fileLink
		place := &pb.FilePlace{Ref: x.PathValue("ref")}
		text, err := base64.RawURLEncoding.AppendDecode(nil, sealed)
		if err == nil {
			text, err = s.unseal(text, place.Ref)
		}
		if err != nil || json.Unmarshal(text, &l) != nil || entity.Unmarshal(l.Place, place) != nil || l.Until < s.now().Unix() {
			return httpapi.ProblemOf(errFileLinkExpired)
		}
		x.Ctx.SetUserValue(downloadTargetKey{}, downloadTarget{place: place, byLink: l.Owner == nil})
		if l.Owner != nil {
			x.Caller = *l.Owner
			return s.serveDownload(x)
		}
		// Links have their own rate limit, because their creator cannot stop others from using them.
		x.RateLimit = func(r *ratelimit.Requests, p *policy.Policy, now time.Time) time.Duration {
			return r.TakeForLink(x.Caller, place.Ref, p, now)
		}
		h := &x.Ctx.Request.Header
		h.Set(fasthttp.HeaderAuthorization, l.Authorization)
		h.Del(httpapi.UserHeader)
		if l.User != "" {
			h.Set(httpapi.UserHeader, l.User)
		}
		return next(x)
	}
}
