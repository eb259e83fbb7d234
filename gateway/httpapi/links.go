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

// fileLinkLife is how long a link to a file works at most.
const fileLinkLife = time.Hour

// A link lets a player or a download fetch one file, which cannot send a token. It is that token and the
// place of the file, encrypted. So each request is checked as if it came from whoever has made the link.
// The key is only in memory: after a restart clients ask for new links. The nodes of a cluster share one.
type link struct {
	Until         int64          `json:"t"` // Unix seconds, by Door.now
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

// ShareLinks makes links with a key of 32 bytes that the other nodes of a cluster have, too. Earlier links still work here.
func (d *Door) ShareLinks(key []byte) error {
	shared, err := newLinkCipher(key)
	if err == nil {
		d.sharedLinks.Store(&shared)
	}
	return err
}

// linkCipher returns the cipher for new links.
func (d *Door) linkCipher() cipher.AEAD {
	if shared := d.sharedLinks.Load(); shared != nil {
		return *shared
	}
	return d.links
}

func (d *Door) unseal(sealed []byte, ref string) ([]byte, error) {
	if text, err := d.linkCipher().Open(nil, nil, sealed, []byte(ref)); err == nil {
		return text, nil
	}
	return d.links.Open(nil, nil, sealed, []byte(ref))
}

// link answers Files.Link.
func (d *Door) link(x *exchange, req *pb.LinkFileRequest) (proto.Message, *problem) {
	if _, err := d.depot.Find(x.caller, req.File, files.Whole); err != nil {
		return nil, fileRefusal(err)
	}
	return &pb.LinkFileResponse{Path: d.seal(link{Authorization: x.field(fasthttp.HeaderAuthorization), User: x.field(userField)}, req.File)}, nil
}

// ScannerLink returns the path at which a scanner can fetch a file that is held back.
func (d *Door) ScannerLink(owner entity.Caller, ref string) string {
	return d.seal(link{Owner: &owner}, &pb.FilePlace{Ref: ref})
}

func (d *Door) seal(l link, place *pb.FilePlace) string {
	l.Until = d.now().Add(fileLinkLife).Unix()
	l.Place, _ = (&pb.FilePlace{ConversationId: place.ConversationId, Seq: place.Seq, UserId: place.UserId}).MarshalVT() // It cannot fail,
	text, _ := json.Marshal(l)                                                                                           // nor can this.
	return filesPath + place.Ref + "?link=" + base64.RawURLEncoding.EncodeToString(d.linkCipher().Seal(nil, nil, text, []byte(place.Ref)))
}

// linked finds the place of a file: in the address, or in its link.
func (d *Door) linked(next step) step {
	return func(x *exchange) (p *problem) {
		sealed := x.ctx.QueryArgs().Peek("link")
		if sealed == nil {
			if x.place, p = x.placed(); p != nil {
				return p
			}
			return next(x)
		}
		var l link
		x.place = &pb.FilePlace{Ref: x.last()}
		text, err := base64.RawURLEncoding.AppendDecode(nil, sealed)
		if err == nil {
			text, err = d.unseal(text, x.place.Ref)
		}
		if err != nil || json.Unmarshal(text, &l) != nil || x.place.UnmarshalVT(l.Place) != nil || l.Until < d.now().Unix() {
			return refuse(entity.Unauthorized, "this link has expired; get a new one with Files.Link")
		}
		if l.Owner != nil {
			x.caller = *l.Owner
			return d.fetch(x)
		}
		h := &x.ctx.Request.Header
		x.byLink = true
		h.Set(fasthttp.HeaderAuthorization, l.Authorization)
		if h.Del(userField); l.User != "" {
			h.Set(userField, l.User)
		}
		return next(x)
	}
}
