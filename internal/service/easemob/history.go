package easemob

import (
	"bufio"
	"compress/gzip"
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/internal/service/easemob/payload"
)

const (
	// hourLayout is Easemob's yyyyMMddHH, in UTC.
	hourLayout = "2006010215"
	// historyLinkTTL matches the example in Easemob's documentation.
	historyLinkTTL = 30 * time.Minute
	// historyScanPage is the number of conversations that one query lists.
	historyScanPage = 100
	// A download waits for its rate limit in steps of historyRetryDelay, and fails after maxHistoryDuration.
	historyRetryDelay  = 100 * time.Millisecond
	maxHistoryDuration = 30 * time.Minute
)

var errHistoryLinkInvalid = newError(403, "forbidden_op", "this link is invalid or has expired; request a new one")

// linkHistory returns a URL that contains the request's token in encrypted form, so that the link ends with
// the token.
func linkHistory(r *request) (any, error) {
	if _, err := r.historyHour(); err != nil {
		return nil, err
	}
	hour := r.path("hour")
	expires := strconv.FormatInt(r.Now().Add(historyLinkTTL).Unix(), 10)
	sealed := r.historyCipher().Seal(nil, nil, []byte(r.x.Header("Authorization")), []byte(hour+" "+expires))
	link := fmt.Sprintf("%s/chatmessages/%s/%[2]s.gz?Expires=%s&Signature=%s", r.baseURL(), hour, expires, base64.RawURLEncoding.EncodeToString(sealed))
	return &response{Data: []object{{"url": link}}}, nil
}

func (r *request) historyCipher() cipher.AEAD {
	block, _ := aes.NewCipher(r.DeriveKey(r.tenant, "history links")) // The key has a valid size.
	aead, _ := cipher.NewGCMWithRandomNonce(block)                    // It accepts any AES cipher.
	return aead
}

// historyHour returns the start of the requested hour, if the caller may export messages.
func (r *request) historyHour() (time.Time, error) {
	hour, err := time.Parse(hourLayout, r.path("hour"))
	problem := fmt.Sprintf("illegal arguments: appkey: %s#%s, time: %s", r.tenant.Org, r.tenant.App, r.path("hour"))
	switch {
	case err != nil, len(r.path("hour")) != len(hourLayout):
		return hour, illegalArgument("%s", problem)
	case hour.After(r.Now()), hour.Unix() < 0:
		return hour, illegalArgument("%s, maybe chat message history is expired or unstored", problem)
	}
	// Export checks the scope and the policy before it looks for the conversation.
	if _, err := asTenant[*pb.ExportMessagesResponse](r, &pb.ExportMessagesRequest{ConversationId: 1}); reasonOf(err) != "conversation_not_found" {
		return hour, err
	}
	return hour, nil
}

func downloadHistory(r *request) (any, error) {
	// Open rejects a malformed signature or time.
	sealed, _ := base64.RawURLEncoding.DecodeString(r.query("Signature"))
	expires, _ := strconv.ParseInt(r.query("Expires"), 10, 64)
	token, err := r.historyCipher().Open(nil, nil, sealed, []byte(r.path("hour")+" "+r.query("Expires")))
	if err != nil || expires < r.Now().Unix() {
		return nil, errHistoryLinkInvalid
	}
	r.x.Ctx.Request.Header.SetBytesV("Authorization", token)
	if err := r.authenticate(); err != nil {
		return nil, err
	}
	hour, err := r.historyHour()
	if err != nil {
		return nil, err
	}
	end, err := r.beginTransfer()
	if err != nil {
		return nil, err
	}
	h := &historyFile{x: *r.x, hour: hour, filesURL: r.baseURL() + "/chatfiles/", began: time.Now()}
	r.x.SendAttachment(httpapi.Attachment{Name: r.path("hour") + ".gz", ContentType: "application/gzip", Write: func(w io.Writer) error {
		defer end()
		return h.write(w)
	}})
	return nil, nil
}

// A historyFile streams one hour of an app's messages from the logs of its conversations. A stored file
// would outlive revocation and erasure, and an index by hour would add a write to every send.
type historyFile struct {
	x        httpapi.Exchange // a copy, because the stream outlives the handler
	hour     time.Time
	filesURL string
	began    time.Time
}

// write writes gzipped JSON Lines, grouped by conversation.
func (h *historyFile) write(w io.Writer) error {
	buffered := bufio.NewWriter(w)
	compressed := gzip.NewWriter(buffered)
	lines := json.NewEncoder(compressed)
	lines.SetEscapeHTML(false)
	for from := entity.FirstNumber(h.x.Caller.Tenant, pb.Kind_CONVERSATION, 0); from != 0; {
		reply, err := h.query(&pb.ScanConversationsRequest{From: from, Limit: historyScanPage})
		if err != nil {
			return err
		}
		page := reply.(*pb.ScanConversationsResponse)
		for _, id := range page.ConversationIds {
			if err := h.writeConversation(lines, id); err != nil && reasonOf(err) != "conversation_not_found" {
				return err
			}
		}
		from = page.Next
	}
	if err := compressed.Close(); err != nil {
		return err
	}
	return buffered.Flush()
}

func (h *historyFile) writeConversation(lines *json.Encoder, id uint64) error {
	for after := uint64(0); ; {
		reply, err := h.query(&pb.ExportMessagesRequest{ConversationId: id, Since: h.hour.UnixMilli(), Until: h.hour.Add(time.Hour).UnixMilli(), After: after})
		if err != nil {
			return err
		}
		page := reply.(*pb.ExportMessagesResponse)
		for _, m := range page.Messages {
			if err := lines.Encode(h.record(id, page, m)); err != nil {
				return err
			}
		}
		after = page.After
		if after == 0 {
			return nil
		}
	}
}

func (h *historyFile) record(id uint64, page *pb.ExportMessagesResponse, m *pb.ExportMessagesResponse_Item) object {
	p := payload.Of(m.Content, h.filesURL)
	kind := pb.Conversation_DIRECT
	p.From = m.By
	if m.System {
		p.From = entity.AdminID
	}
	if !page.Direct {
		p.To = strconv.FormatUint(id, 10)
		kind = pb.Conversation_GROUP
	} else if i := slices.IndexFunc(page.UserIds, func(user string) bool { return user != p.From }); i >= 0 {
		p.To = page.UserIds[i]
	}
	return object{
		"msg_id": payload.MessageID(id, m.Seq), "timestamp": m.At, "direction": "outgoing",
		"from": p.From, "to": p.To, "chat_type": payload.ChatType(kind), "payload": p,
	}
}

// query uses a separate rate limit, so that a download cannot block the app's other requests.
func (h *historyFile) query(req proto.Message) (proto.Message, error) {
	bucket := ratelimit.UserOf(entity.KeyCaller(h.x.Caller.Tenant, "history files", ""))
	for {
		reply, p := h.x.CallLimited(bucket, req)
		if p == nil {
			return reply, nil
		}
		if p.Err.Code != entity.Exhausted || time.Since(h.began) > maxHistoryDuration {
			return nil, p.Err
		}
		time.Sleep(historyRetryDelay)
	}
}
