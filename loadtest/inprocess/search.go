package inprocess

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/internal/demo/irc"
	"kith.example/loadtest"
)

const (
	// writers is the number of members in each group. Member 0 searches.
	writers = 40
	// runOfLines consecutive log lines go to the same chat, so that chats have coherent topics.
	runOfLines = 500
	// Incremental indexing is measured in trickles batches of trickle messages per group. A smaller batch
	// would not trigger indexing.
	trickle, trickles = 32, 8
	// oldWord appears only in the first message. goneWord appears only in the second, which is later
	// revoked.
	oldWord, goneWord = "zanzibarian", "quetzalcoatl"
	threeYears        = 3 * 365 * 24 * time.Hour
)

// searchLoad is a running search load.
type searchLoad struct {
	*server
	texts  []string
	chats  []uint64
	words  []string // most frequent first
	counts map[string]int
	sent   int    // messages sent, excluding the first two
	gone   uint64 // seq of the second message
}

// Search measures message indexing and search queries on an in-process server.
func Search(ctx context.Context, p loadtest.Plan, version string) (*loadtest.Report, error) {
	texts, err := ReadTexts(p.Logs)
	if err != nil {
		return nil, err
	}
	return onServer(ctx, p, version, func(server *server, report *loadtest.Report) (err error) {
		r := &SearchReport{}
		s := &searchLoad{server: server, texts: texts}
		report.Details = r
		if err := errors.Join(s.createChats(ctx), s.skip(ctx, threeYears), s.measureBurst(ctx, r)); err != nil {
			return err
		}
		stop, err := profileSelf(p.Profile)
		if err != nil {
			return err
		}
		for _, part := range []func(context.Context, *SearchReport) error{s.measureIncremental, s.rebuild, s.measureQueries, s.count} {
			if err = part(ctx, r); err != nil {
				break
			}
		}
		return errors.Join(err, stop())
	})
}

// ReadTexts returns the message texts from IRC log files. It returns an error if there are fewer than 500.
func ReadTexts(logs []string) (texts []string, err error) {
	for _, name := range logs {
		f, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		_, err = irc.Read(f, func(l irc.Line) error {
			if l.Kind == irc.Said {
				texts = append(texts, l.MessageText())
			}
			return nil
		})
		if err = errors.Join(err, f.Close()); err != nil {
			return nil, fmt.Errorf("read %s: %w", name, err)
		}
	}
	if len(texts) < runOfLines {
		return nil, fmt.Errorf("the logs contain %d messages; at least %d are required", len(texts), runOfLines)
	}
	return texts, nil
}

func (s *searchLoad) createChats(ctx context.Context) error {
	s.chats = make([]uint64, s.plan.Chats)
	err := s.each(ctx, "creating chats", callers, len(s.chats), func(n int) error {
		created, err := s.callAs(loadtest.UserName(0), &pb.CreateGroupRequest{
			RequestId: fmt.Sprint("chat ", n),
			Name:      fmt.Sprint("Chat ", n),
			JoinRule:  pb.JoinRule_OPEN,
		})
		for member := 1; member < writers && err == nil; member++ {
			s.chats[n] = created.(*pb.CreateGroupResponse).ConversationId
			_, err = s.callAs(loadtest.UserName(member), &pb.JoinRequest{ConversationId: s.chats[n]})
		}
		return err
	})
	if err == nil {
		_, err = s.send(0, 0, "The "+oldWord+" ferry leaves at noon.")
	}
	if err == nil {
		s.gone, err = s.send(0, 0, "The password is "+goneWord+".")
	}
	return err
}

func (s *searchLoad) send(member, chat int, text string) (seq uint64, err error) {
	sent, err := s.callAs(loadtest.UserName(member), &pb.SendRequest{ConversationId: s.chats[chat], Content: pb.TextContent(text)})
	if err != nil {
		return 0, err
	}
	return sent.(*pb.SendResponse).Seq, nil
}

// textOf returns the text of message n. Messages go to the chats round-robin, and each chat gets runs of
// consecutive log lines.
func (s *searchLoad) textOf(n int) string {
	chat := n % len(s.chats)
	inChat := n / len(s.chats)
	run := inChat/runOfLines*len(s.chats) + chat
	return s.texts[(run*runOfLines+inChat%runOfLines)%len(s.texts)]
}

// write sends the next count messages, and calls each once per 1,024 messages.
func (s *searchLoad) write(ctx context.Context, count int, each func()) error {
	first := s.sent
	s.sent += count
	return s.each(ctx, "sending", callers, count, func(i int) error {
		n := first + i
		if n%1024 == 0 {
			each()
		}
		_, err := s.send(n/len(s.chats)%writers, n%len(s.chats), s.textOf(n))
		return err
	})
}

// awaitIndexed waits until the index has caught up.
func (s *searchLoad) awaitIndexed(ctx context.Context) error {
	for shown := s.plan.Progress.Stage("indexing", 100); ; {
		status, _ := s.host.IndexStatus()
		shown(int(100 * status.Built))
		if err := loadtest.Sleep(ctx, settlePoll); err != nil || status.Built == 1 && status.Behind == 0 {
			return err
		}
	}
}

func (s *searchLoad) measureBurst(ctx context.Context, r *SearchReport) error {
	var behind atomic.Int64
	if err := s.awaitIndexed(ctx); err != nil { // Keep the clock skip out of the measured lag.
		return err
	}
	used, err := s.cpuOf(ctx, func() error {
		return errors.Join(s.write(ctx, s.plan.Messages, func() {
			status, _ := s.host.IndexStatus()
			behind.Store(max(behind.Load(), status.Behind.Milliseconds()))
		}), s.awaitIndexed(ctx))
	})
	r.CPUPerMessage = loadtest.Micros(used) / float64(s.plan.Messages)
	r.MostBehindMs = behind.Load()
	return err
}

// measureIncremental measures worst-case indexing, in which each chat's last block is recomputed as often
// as possible.
func (s *searchLoad) measureIncremental(ctx context.Context, r *SearchReport) error {
	for range trickles {
		s.indexHeld.Store(true)
		err := s.write(ctx, trickle*len(s.chats), func() {})
		before, unknown := loadtest.OwnUsage()
		s.indexHeld.Store(false)
		err = errors.Join(err, unknown, s.awaitIndexed(ctx))
		after, unknown := loadtest.OwnUsage()
		if err = errors.Join(err, unknown); err != nil {
			return err
		}
		r.CPUPerIndexed += loadtest.Micros(after.CPU-before.CPU) / float64(trickles*trickle*len(s.chats))
	}
	return s.awaitIdle(ctx)
}

func (s *searchLoad) rebuild(ctx context.Context, r *SearchReport) error {
	used, err := s.cpuOf(ctx, func() error {
		began := time.Now()
		defer func() { r.RebuildS = time.Since(began).Seconds() }()
		return errors.Join(s.host.RebuildIndex(), s.awaitIndexed(ctx))
	})
	if err = errors.Join(err, s.index.Purge(ctx)); err != nil { // Exclude obsolete files from the index size.
		return err
	}
	r.CPUPerRebuilt = loadtest.Micros(used) / float64(s.sent)
	r.BytesPer = float64(s.index.Bytes()) / float64(s.sent)
	if err := s.write(ctx, (trickle-1)*len(s.chats), func() {}); err != nil { // Leave the longest possible unindexed tail.
		return err
	}
	_, err = s.callAs(loadtest.UserName(0), &pb.RevokeRequest{ConversationId: s.chats[0], Seq: s.gone})
	return err
}

// wordsIn tokenizes text independently of the server's tokenizer.
func wordsIn(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// ranked returns the ASCII words of six or more letters, most frequent first, and the number of messages
// that contain each.
func (s *searchLoad) ranked() (words []string, counts map[string]int) {
	counts = map[string]int{}
	for n := range s.sent {
		for _, w := range slices.Compact(slices.Sorted(slices.Values(wordsIn(s.textOf(n))))) {
			if len(w) >= 6 && !strings.ContainsFunc(w, func(r rune) bool { return r < 'a' || r > 'z' }) {
				counts[w]++
			}
		}
	}
	return slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], strings.Compare(a, b)) }), counts
}

// measureQueries measures the first page of each query type. The metric names are derived from the query
// names.
func (s *searchLoad) measureQueries(ctx context.Context, r *SearchReport) error {
	s.words, s.counts = s.ranked()
	words := s.words
	const anyNumber = -1
	for _, one := range []struct {
		name   string
		sought *pb.SearchFilter
		want   int
	}{
		{"a revoked word", &pb.SearchFilter{Words: goneWord}, 0}, // Run first, while it is still indexed.
		{"three years ago", &pb.SearchFilter{Words: oldWord}, 1},
		{"the same with a typo", &pb.SearchFilter{Words: oldWord[:4] + oldWord[5:]}, 1},
		{"a frequent word", &pb.SearchFilter{Words: words[0]}, anyNumber},
		{"a rare word", &pb.SearchFilter{Words: words[len(words)/4]}, anyNumber},
		{"the start of a word", &pb.SearchFilter{Words: words[1][:3]}, anyNumber},
		{"one letter", &pb.SearchFilter{Words: "a"}, anyNumber},
		{"four words", &pb.SearchFilter{Words: strings.Join(words[:4], " ")}, anyNumber},
		{"a phrase", &pb.SearchFilter{Words: `"` + words[1] + " " + words[0] + `"`}, anyNumber},
		{"a word from somebody", &pb.SearchFilter{Words: words[len(words)/50], From: loadtest.UserName(7)}, anyNumber},
		{"a word before a time", &pb.SearchFilter{Words: words[0], Before: s.host.Now().Add(-threeYears / 2).UnixMilli()}, 0},
		{"links", &pb.SearchFilter{Kind: pb.SearchFilter_LINK}, anyNumber},
	} {
		page, err := s.pages(ctx, s.plan.Searches, 1, &pb.SearchMessagesRequest{Filter: one.sought}, func(reply proto.Message) (int, bool) {
			found := reply.(*pb.SearchMessagesResponse)
			return len(found.Found), found.Unindexed == 0 && (one.want == anyNumber || len(found.Found) == one.want)
		})
		r.Searches = append(r.Searches, OneSearchReport{one.name, page})
		if err != nil {
			return fmt.Errorf("%s: %w", one.name, err)
		}
	}
	page, err := s.pages(ctx, s.plan.Searches, 1, &pb.FrequentRequest{}, func(reply proto.Message) (int, bool) {
		groups := len(reply.(*pb.FrequentResponse).Groups)
		return groups, groups > 0
	})
	r.Searches = append(r.Searches, OneSearchReport{"frequent chats", page})
	return err
}

// count pages through all results for one word and verifies their number and order.
func (s *searchLoad) count(_ context.Context, r *SearchReport) error {
	word := s.words[len(s.words)/100]
	counts := s.counts
	req := &pb.SearchMessagesRequest{Filter: &pb.SearchFilter{Words: `"` + word + `"`}, Limit: 50}
	seen := map[[2]uint64]bool{}
	last := s.host.Now().UnixMilli()
	for more := true; more; more = req.Cursor != "" {
		reply, err := s.callAs(loadtest.UserName(0), req)
		if err != nil {
			return err
		}
		page := reply.(*pb.SearchMessagesResponse)
		for _, m := range page.Found {
			place := [2]uint64{m.ConversationId, m.Seq}
			if seen[place] || m.At > last {
				return fmt.Errorf("message %d of conversation %d was returned twice or out of order", m.Seq, m.ConversationId)
			}
			seen[place] = true
			last = m.At
		}
		req.Cursor = page.Cursor
	}
	r.Counted = len(seen)
	if r.Counted != counts[word] {
		return fmt.Errorf("%d messages contain %q, but the search returned %d", counts[word], word, r.Counted)
	}
	return nil
}
