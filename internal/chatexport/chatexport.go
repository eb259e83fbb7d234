// Package chatexport reads chat history that another service has exported, and translates it into the requests of
// the Imports API. It reads Kith's JSON Lines format, Telegram Desktop's JSON, WhatsApp's text and Slack's ZIP.
//
// Exports are untrusted. The package streams them, opens no file outside the export, and never fetches a URL. Anything
// that it cannot translate becomes a Skipped record, and each guess a Warning record.
package chatexport

import (
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"sync/atomic"
	"time"
)

// The values of Options.Format.
const (
	JSONLines = "jsonl"
	Telegram  = "telegram"
	WhatsApp  = "whatsapp"
	Slack     = "slack"
)

// Errors of Open. Test for them with errors.Is.
var (
	// ErrAmbiguousDateOrder means that Options.DateOrder is required.
	ErrAmbiguousDateOrder = errors.New("the export does not show whether its dates start with the day, the month or the year")
	// ErrWrongDateOrder means that Options.DateOrder is unknown, or contradicts the export's dates.
	ErrWrongDateOrder = errors.New("wrong date order")
	// ErrUnknownFormat means that the input is not an export that this package can read.
	ErrUnknownFormat = errors.New("not a Telegram JSON export, a WhatsApp export, a Slack export or a JSON Lines file")
	// ErrTelegramHTML means that the input is a Telegram export in the wrong format.
	ErrTelegramHTML = errors.New("this Telegram export is in HTML; export again, and choose JSON")
	// ErrMonthNames means that the input is a WhatsApp export from about 2015 or earlier, whose dates can lack the year.
	ErrMonthNames = errors.New("the dates have month names, as in exports from old versions of WhatsApp; export the chat again")
	// ErrTooManyInvalid means that the input has the form of an export, but thousands of its records are unreadable.
	ErrTooManyInvalid = errors.New("the export has too many invalid records")
)

// Options control how an export is read. The zero value detects the format and maps no authors.
type Options struct {
	// Format is JSONLines, Telegram, WhatsApp or Slack. If it is empty, Open detects the format.
	Format string
	// DateOrder is "dmy", "mdy" or "ymd", for WhatsApp. If it is empty, Open infers the order from the dates.
	DateOrder string
	// TimeZone applies to times that have no zone, as in WhatsApp and old Telegram exports. The default is UTC.
	TimeZone *time.Location
	// Users maps an author's source ID or name to a user ID. A name that two authors share matches neither.
	// It does not apply to JSON Lines, whose records carry their own user IDs.
	Users map[string]string
	// CreateUsers adds a user record for each active person in a Slack export whom Users does not map, and maps them.
	CreateUsers bool
	// SharedHistory states that Telegram's supergroups showed their history to new members. The export does not tell.
	SharedHistory bool
}

// An Export is an open export. OpenFile and Progress can be called while another goroutine iterates over Records.
type Export struct {
	opts   Options
	files  *archive
	parser parser
	roster *roster
	fixes  *corrections
	done   atomic.Int64 // the bytes that the latest iteration has read
}

// A parser reads one format.
type parser interface {
	// parse emits all records. It returns errStopped if emit did.
	parse(emit emitter) error
	// size returns the number of bytes that parse reads.
	size() int64
}

// An emitter receives records. It returns errStopped if the consumer wants no more.
type emitter func(Record) error

var errStopped = errors.New("the iteration was stopped")

// Open opens an export, which is a file, a directory or a ZIP file. The attachments of a single file are in its
// directory. Open reads the whole export, to find its members, its wrong times and the order of its dates.
func Open(path string, opts Options) (*Export, error) {
	files, err := openArchive(path)
	if err != nil {
		return nil, err
	}
	e, err := newExport(files, opts)
	if err != nil {
		return nil, errors.Join(err, files.close())
	}
	return e, nil
}

// OpenBytes opens an export that is one file in memory, and has no attachments. name is the name of the file, or of
// the ZIP file that contained it. The caller must not change data until the export is closed.
func OpenBytes(data []byte, name string, opts Options) (*Export, error) {
	return newExport(&archive{title: name, chosen: "chat", data: data}, opts)
}

func newExport(files *archive, opts Options) (*Export, error) {
	if !slices.Contains([]string{"", JSONLines, Telegram, WhatsApp, Slack}, opts.Format) {
		return nil, fmt.Errorf("the format is %q; it must be jsonl, telegram, whatsapp or slack", opts.Format)
	}
	if opts.DateOrder != "" && !slices.Contains(dateOrders[:], opts.DateOrder) {
		return nil, fmt.Errorf("%w: it is %q, and must be dmy, mdy or ymd", ErrWrongDateOrder, opts.DateOrder)
	}
	if opts.TimeZone == nil {
		opts.TimeZone = time.UTC
	}
	e := &Export{opts: opts, files: files, roster: newRoster(opts.Users)}
	format, name, err := files.detect(opts.Format)
	if err != nil {
		return nil, err
	}
	e.opts.Format = format
	switch format {
	case JSONLines:
		e.parser, err = newJSONLinesParser(e, name)
	case Telegram:
		e.parser, err = newTelegramParser(e, name)
	case WhatsApp:
		e.parser, err = newWhatsAppParser(e, name)
	case Slack:
		e.parser, err = newSlackParser(e)
	}
	if err == nil {
		e.fixes, err = findCorrections(e.parser, time.Now())
	}
	if err != nil {
		return nil, err
	}
	return e, nil
}

// Records returns the export's records. Each iteration starts at the beginning and yields the same records. An error
// means that a file could not be read, and ends the iteration. Invalid content yields a Skipped record instead.
func (e *Export) Records() iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		e.done.Store(0)
		err := e.parser.parse(e.fixes.apply(func(r Record) error {
			if !yield(r, nil) {
				return errStopped
			}
			return nil
		}))
		switch {
		case err == nil:
			e.done.Store(e.parser.size())
		case !errors.Is(err, errStopped):
			yield(Record{}, err)
		}
	}
}

// OpenFile opens an attachment, and returns its size in bytes. path is the part of a media ref after FilePrefix. The
// error matches fs.ErrNotExist if the file is missing, is not a regular file, or is outside the export.
func (e *Export) OpenFile(path string) (file io.ReadCloser, size int64, err error) {
	return e.files.open(path)
}

// Progress returns how many bytes the latest iteration of Records has read, and how many it will read. Attachments
// do not count.
func (e *Export) Progress() (done, total int64) {
	total = e.parser.size()
	return min(e.done.Load(), total), total
}

// Format returns JSONLines, Telegram, WhatsApp or Slack.
func (e *Export) Format() string { return e.opts.Format }

// IsAccount reports whether the export is of a whole Telegram account, instead of one chat.
func (e *Export) IsAccount() bool {
	p, ok := e.parser.(*telegramParser)
	return ok && p.isAccount
}

// Close releases the export's files.
func (e *Export) Close() error { return e.files.close() }
