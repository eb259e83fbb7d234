package features

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sync/errgroup"

	"kith.example/actors/pb"
	"kith.example/internal/chatexport"
	"kith.example/internal/config"
	"kith.example/internal/importer"
	"kith.example/loadtest"
	"kith.example/loadtest/result"
)

// ImportObjective is the default SLO of the import workload.
const ImportObjective = "import_rate>=5000/s,importer_memory<200MiB,p99<100ms"

const (
	// importAuthors is the number of authors in the generated group. Half of them have accounts.
	importAuthors = 40
	// importBaseline is how long message latency is measured before the import.
	importBaseline = time.Second
	// importProfileTime is the length of the server's CPU profile.
	importProfileTime = 10 * time.Second
)

// ImportSettings returns the server settings of the import workload. Only the users who chat exceed the standard
// profile's limits.
func ImportSettings() []string {
	const tenant = "tenants." + loadtest.Tenant
	return []string{tenant + ".profile=standard", tenant + ".policy.requests_per_minute=0"}
}

// An ImportReport holds the results of the import workload.
type ImportReport struct {
	Imported int     `json:"imported"`
	Seconds  float64 `json:"seconds"`

	ImporterPeakRSS    uint64  `json:"importer_peak_rss_bytes"`
	ImporterCPUSeconds float64 `json:"importer_cpu_seconds"`
	ServerCPUSeconds   float64 `json:"server_cpu_seconds"` // includes the other users' messages
	StoredBytes        uint64  `json:"stored_bytes"`
}

// Checked implements loadtest.Details.
func (*ImportReport) Checked() string { return "Every message was imported once, without warnings." }

// Figures implements loadtest.Details.
func (r *ImportReport) Figures(all *result.Figures) {
	n := float64(r.Imported)
	all.Row("import", result.Count("imported", "messages", r.Imported), result.Fact("import_time", "time", r.Seconds, result.Seconds),
		result.Gain("import_rate", "rate", n/r.Seconds, result.PerSecond).AsHeadline("imported messages"))
	all.Row("importer", result.Cost("importer_memory", "peak memory", float64(r.ImporterPeakRSS), result.Bytes).AsHeadline("importer memory"),
		result.CPU("importer_cpu_per_imported", "CPU per message", 1e6*r.ImporterCPUSeconds/n))
	all.Row("server", result.CPU("cpu_per_imported", "CPU per message", 1e6*r.ServerCPUSeconds/n),
		result.Cost("stored_per_imported", "stored per message", float64(r.StoredBytes)/n, result.Bytes))
}

// An importLoad is a running import workload.
type importLoad struct {
	plan   loadtest.Plan
	server *loadtest.Server
	probe  userPair
	report ImportReport
}

// Import runs `program import` on a group of p.Messages generated messages, and measures the latency of two other
// users' messages meanwhile.
func Import(ctx context.Context, s *loadtest.Server, p loadtest.Plan, program string) (_ *loadtest.Report, err error) {
	l := &importLoad{plan: p, server: s}
	export, err := os.CreateTemp(p.Dir, "kith-load-*.jsonl")
	if err != nil {
		return nil, fmt.Errorf("create the export: %w", err)
	}
	defer func() { err = errors.Join(err, os.Remove(export.Name())) }()
	if err := errors.Join(l.generate(ctx, chatexport.NewWriter(export)), export.Close()); err != nil {
		return nil, fmt.Errorf("write the export: %w", err)
	}
	defer l.probe.close()
	if err := l.probe.connect(ctx, s, 0); err != nil {
		return nil, err
	}
	quiet, busy := newLatencies(), newLatencies()
	end := time.Now().Add(importBaseline)
	if err := l.chat(ctx, quiet, func() bool { return time.Now().Before(end) }); err != nil {
		return nil, err
	}
	if err := l.measure(ctx, program, export.Name(), busy); err != nil {
		return nil, err
	}
	p.Progress.Clear()
	r, err := p.Report(ctx, s, &l.report)
	r.Time("quiet_", "message latency, baseline", quiet)
	r.Time("", "message latency during the import", busy)
	return r, err
}

// chat sends text messages one at a time while going returns true, and records their latency. It sends at least one.
func (l *importLoad) chat(ctx context.Context, into *hdrhistogram.Histogram, going func() bool) error {
	for ; ; time.Sleep(probeEvery) {
		began := time.Now()
		if _, err := l.probe.send(ctx, pb.TextContent("How long does this take?")); err != nil {
			return err
		}
		recordLatency(into, time.Since(began))
		if !going() {
			return nil
		}
	}
}

// measure runs the importer, and chats until it exits.
func (l *importLoad) measure(ctx context.Context, program, export string, latencies *hdrhistogram.Histogram) error {
	key, keyErr := l.server.CreateKey(ctx, "import", "write", "users")
	before, err := l.server.Usage(ctx)
	if err := errors.Join(keyErr, err); err != nil {
		return err
	}
	all, running := errgroup.WithContext(ctx)
	var output, status bytes.Buffer
	cmd := exec.CommandContext(running, program, "import", export, "--json", "--addr", l.server.HTTP)
	cmd.Env = append(os.Environ(), config.EnvToken+"="+key)
	cmd.Stdout, cmd.Stderr = &output, &status
	began := time.Now()
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start kith import: %w", err)
	}
	importing, exited := context.WithCancel(running)
	all.Go(func() error {
		defer exited()
		if err := cmd.Wait(); err != nil {
			return fmt.Errorf("kith import: %w\n%s%s", err, &status, &output)
		}
		l.report.Seconds = time.Since(began).Seconds()
		return nil
	})
	shown := l.plan.Progress.Running(result.Measuring, time.Duration(l.plan.Messages)*time.Second/importGoalRate, nil)
	all.Go(func() error {
		return l.chat(running, latencies, func() bool {
			shown()
			l.report.ImporterPeakRSS = max(l.report.ImporterPeakRSS, peakRSS(cmd.Process.Pid))
			return importing.Err() == nil
		})
	})
	if l.plan.Profile != "" {
		all.Go(func() error { return l.server.Profile(running, l.plan.Profile, importProfileTime) })
	}
	if err := all.Wait(); err != nil {
		return err
	}
	after, err := l.server.Usage(ctx)
	l.report.ServerCPUSeconds = (after.CPU - before.CPU).Seconds()
	l.report.StoredBytes = after.Stored - before.Stored
	l.report.ImporterCPUSeconds = (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
	return errors.Join(err, l.verify(output.Bytes()))
}

// importGoalRate, in messages per second, scales the progress bar.
const importGoalRate = 5000

// peakRSS returns a running process's highest memory use in bytes, or 0. The ru_maxrss of a child would include its
// parent's memory.
func peakRSS(pid int) uint64 {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // The process may have exited.
	_, value, _ := strings.Cut(string(status), "\nVmHWM:")
	var kib uint64
	_, _ = fmt.Sscan(value, &kib) // On error, the result is 0.
	return kib << 10
}

func (l *importLoad) verify(output []byte) error {
	var summary importer.Summary
	if err := json.Unmarshal(output, &summary); err != nil {
		return fmt.Errorf("read the output of kith import: %w", err)
	}
	l.report.Imported = summary.Imported
	if summary.Imported != l.plan.Messages || len(summary.Reasons) > 0 {
		return fmt.Errorf("expected %d imported messages and no issues, but kith import printed %s", l.plan.Messages, output)
	}
	return nil
}

// generate writes a group whose messages span about a year per million.
func (l *importLoad) generate(ctx context.Context, out *chatexport.Writer) error {
	const interval = 30 * time.Second
	group := &pb.ImportGroupRequest{SourceId: "load", Name: "Imported"}
	var authors []*pb.ImportAuthor
	for i := range importAuthors {
		author := &pb.ImportAuthor{SourceId: fmt.Sprint("user", 1_000_000+i), Name: fmt.Sprint("Author ", i)}
		authors = append(authors, author)
		if i%2 == 0 {
			author.UserId = fmt.Sprint("author", i)
			group.MemberIds = append(group.MemberIds, author.UserId)
			if err := out.Write(chatexport.Record{User: &pb.ImportUserRequest{UserId: author.UserId, FirstName: author.Name}}); err != nil {
				return err
			}
		}
	}
	group.OwnerId = group.MemberIds[0]
	if err := out.Write(chatexport.Record{Group: group}); err != nil {
		return err
	}
	g := newMessageGenerator(authors, group.MemberIds)
	first := time.Now().Add(-time.Duration(l.plan.Messages+1) * interval)
	shown := l.plan.Progress.Stage("generating", l.plan.Messages)
	for n := range l.plan.Messages {
		if err := errors.Join(ctx.Err(), out.Write(chatexport.Record{Message: g.message(n, first.Add(time.Duration(n)*interval))})); err != nil {
			return err
		}
		shown(n)
	}
	return out.Flush()
}

// A messageGenerator writes messages whose words follow Zipf's law, so that the search index grows as with real text.
type messageGenerator struct {
	random  *rand.Rand
	ranks   *rand.Zipf
	authors []*pb.ImportAuthor
	members []string
}

func newMessageGenerator(authors []*pb.ImportAuthor, members []string) *messageGenerator {
	const vocabulary = 50_000
	random := rand.New(rand.NewPCG(1, 1))
	return &messageGenerator{random: random, ranks: rand.NewZipf(random, 1.1, 3, vocabulary), authors: authors, members: members}
}

// message returns the nth message. It has about 10 words. Of all messages, 15% are replies, 10% have reactions, 5% have
// formatting and 3% were edited.
func (g *messageGenerator) message(n int, at time.Time) *pb.ImportMessage {
	words := make([]string, 1+min(int(g.random.ExpFloat64()*10), 300))
	for i := range words {
		words[i] = g.word()
	}
	m := &pb.ImportMessage{
		SourceId: strconv.Itoa(n),
		At:       at.UnixMilli(),
		Author:   g.authors[g.random.IntN(len(g.authors))],
		Content:  pb.TextContent(strings.Join(words, " ")),
	}
	if n > 0 && g.chance(15) {
		m.ReplyToId = strconv.Itoa(n - 1 - g.random.IntN(min(n, 20)))
	}
	if g.chance(10) {
		m.Reactions = []*pb.ImportReaction{{Emoji: "👍", Count: 1 + g.random.Uint32N(3), UserIds: []string{g.members[g.random.IntN(len(g.members))]}}}
	}
	if g.chance(5) {
		m.Content.GetText().Entities = []*pb.TextEntity{{Type: "bold", Length: uint32(len(words[0]))}}
	}
	if g.chance(3) {
		m.EditedAt = m.At + time.Second.Milliseconds()
	}
	return m
}

func (g *messageGenerator) chance(percent int) bool { return g.random.IntN(100) < percent }

// word spells a random rank in syllables, so frequent words are short.
func (g *messageGenerator) word() string {
	const consonants, vowels = "dklmnrst", "aeio"
	var word []byte
	for rank := g.ranks.Uint64() + 1; rank > 0; rank /= uint64(len(consonants) * len(vowels)) {
		word = append(word, consonants[rank%uint64(len(consonants))], vowels[rank/uint64(len(consonants))%uint64(len(vowels))])
	}
	return string(word)
}
