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

// fileLinkTTL is the maximum lifetime of a file link.
const fileLinkTTL = time.Hour

// fileLink is the content of a URL for clients that cannot send a token, such as media players. It
// holds the creator's token and the file's location, encrypted, so each request is authorized as
// the creator. The key is in memory only: clients request new links after a restart. The nodes of a
// cluster share one key.
type fileLink struct {
	Until         int64          `json:"t"` // Unix seconds, by Server.now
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

// link implements Files.Link.
func (s *Server) link(x *exchange, req *pb.LinkFileRequest) (proto.Message, *problem) {
	if _, err := s.files.Find(x.caller, req.File, files.Original); err != nil {
		return nil, fileProblem(err)
	}
	return &pb.LinkFileResponse{Path: s.seal(fileLink{Authorization: x.header(fasthttp.HeaderAuthorization), User: x.header(userHeader)}, req.File)}, nil
}

// ScannerLink returns a path from which a virus scanner can download a file that is awaiting its scan.
func (s *Server) ScannerLink(owner entity.Caller, ref string) string {
	return s.seal(fileLink{Owner: &owner}, &pb.FilePlace{Ref: ref})
}

func (s *Server) seal(l fileLink, place *pb.FilePlace) string {
	l.Until = s.now().Add(fileLinkTTL).Unix()
	l.Place, _ = (&pb.FilePlace{ConversationId: place.ConversationId, Seq: place.Seq, UserId: place.UserId}).MarshalVT() // Marshaling cannot fail.
	text, _ := json.Marshal(l)
	return filesPath + place.Ref + "?link=" + base64.RawURLEncoding.EncodeToString(s.linkCipher().Seal(nil, nil, text, []byte(place.Ref)))
}

// withFileLink sets x.place from the URL. If the URL contains an encrypted link, the location and the
// credentials come from that link.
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
			return problemFromError(errFileLinkExpired)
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
