package httpapi

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"time"

	"github.com/valyala/fasthttp"
	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/internal/service/files"
)

// fileLinkTTL is how long a link to a file works at most.
const fileLinkTTL = time.Hour

// fileLink is the content of a URL for clients that cannot send a token, such as media players. It
// holds the creator's token and the file's location, encrypted, so each request is authorized as
// the creator. The key is in memory only: clients request new links after a restart. The nodes of a
// cluster share one key.
type fileLink struct {
	Until         int64          `json:"t"` // Unix seconds, by Server.now
	Place         []byte         `json:"p"`
	Authorization string         `json:"a,omitempty"`
	User          string         `json:"u,omitempty"` // as whom a server key acts
	Owner         *entity.Caller `json:"o,omitempty"` // instead of both, for a scanner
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
	_, _ = rand.Read(key) // It never fails.
	return key
}

// SetLinkKey makes links with a key of 32 bytes that the other nodes of a cluster have, too. Earlier links still work here.
func (s *Server) SetLinkKey(key []byte) error {
	shared, err := newLinkCipher(key)
	if err == nil {
		s.sharedLinks.Store(&shared)
	}
	return err
}

// linkCipher returns the cipher for new links.
func (s *Server) linkCipher() cipher.AEAD {
	if shared := s.sharedLinks.Load(); shared != nil {
		return *shared
	}
	return s.links
}

func (s *Server) unseal(sealed []byte, ref string) ([]byte, error) {
	if text, err := s.linkCipher().Open(nil, nil, sealed, []byte(ref)); err == nil {
		return text, nil
	}
	return s.links.Open(nil, nil, sealed, []byte(ref))
}

// link answers Files.Link.
func (s *Server) link(x *exchange, req *pb.LinkFileRequest) (proto.Message, *problem) {
	if _, err := s.files.Find(x.caller, req.File, files.Original); err != nil {
		return nil, fileRefusal(err)
	}
	return &pb.LinkFileResponse{Path: s.seal(fileLink{Authorization: x.header(fasthttp.HeaderAuthorization), User: x.header(userHeader)}, req.File)}, nil
}

// ScannerLink returns the path at which a scanner can fetch a file that is held back.
func (s *Server) ScannerLink(owner entity.Caller, ref string) string {
	return s.seal(fileLink{Owner: &owner}, &pb.FilePlace{Ref: ref})
}

func (s *Server) seal(l fileLink, place *pb.FilePlace) string {
	l.Until = s.now().Add(fileLinkTTL).Unix()
	l.Place, _ = (&pb.FilePlace{ConversationId: place.ConversationId, Seq: place.Seq, UserId: place.UserId}).MarshalVT() // It cannot fail,
	text, _ := json.Marshal(l)                                                                                           // nor can this.
	return filesPath + place.Ref + "?link=" + base64.RawURLEncoding.EncodeToString(s.linkCipher().Seal(nil, nil, text, []byte(place.Ref)))
}

// withFileLink finds the place of a file: in the address, or in its link.
func (s *Server) withFileLink(next handlerFunc) handlerFunc {
	return func(x *exchange) (p *problem) {
		sealed := x.ctx.QueryArgs().Peek("link")
		if sealed == nil {
			if x.place, p = x.filePlace(); p != nil {
				return p
			}
			return next(x)
		}
		var l fileLink
		x.place = &pb.FilePlace{Ref: x.lastSegment()}
		text, err := base64.RawURLEncoding.AppendDecode(nil, sealed)
		if err == nil {
			text, err = s.unseal(text, x.place.Ref)
		}
		if err != nil || json.Unmarshal(text, &l) != nil || x.place.UnmarshalVT(l.Place) != nil || l.Until < s.now().Unix() {
			return refuse(entity.Unauthorized, "this link has expired; get a new one with Files.Link")
		}
		if l.Owner != nil {
			x.caller = *l.Owner
			return s.serveDownload(x)
		}
		h := &x.ctx.Request.Header
		x.byLink = true
		h.Set(fasthttp.HeaderAuthorization, l.Authorization)
		if h.Del(userHeader); l.User != "" {
			h.Set(userHeader, l.User)
		}
		return next(x)
	}
}
