package chatexport

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// maxLineBytes limits a line of text. It is the largest JSON value that package wire decodes.
const maxLineBytes = wire.MaxPayloadBytes

// A Writer writes records as JSON Lines. Call Flush after the last one.
type Writer struct{ out *bufio.Writer }

// NewWriter returns a Writer that writes to w.
func NewWriter(w io.Writer) *Writer { return &Writer{out: bufio.NewWriter(w)} }

// Write writes one record.
func (w *Writer) Write(r Record) error {
	line, err := r.AppendJSON(w.out.AvailableBuffer())
	if err != nil {
		return err
	}
	_, err = w.out.Write(append(line, '\n'))
	return err
}

// Flush writes any buffered records.
func (w *Writer) Flush() error { return w.out.Flush() }

// jsonLinesParser reads Kith's own format.
type jsonLinesParser struct{ textFile }

func newJSONLinesParser(e *Export, name string) (parser, error) {
	file, err := e.textFile(name)
	return &jsonLinesParser{file}, err
}

var (
	// chatKey matches a line that was meant to start a conversation.
	chatKey = regexp.MustCompile(`^\W*(group|direct)\W*:`)
	// otherKey matches a line that was not. An invalid line that matches neither could be a misspelled "group".
	otherKey = regexp.MustCompile(`^[^{]*$|^\W*(message|thread_id|user|skipped|warning)\W*:`)
)

func (p *jsonLinesParser) parse(emit emitter) error {
	inChat := false
	return p.eachLine(func(l line) error {
		text := bytes.TrimSpace(l.text)
		if len(text) == 0 {
			return nil
		}
		var r Record
		err := r.UnmarshalJSON(text)
		if err == nil && r.Message != nil {
			err = validateTimes(r.Message)
		}
		if (err != nil || l.tooLong) && (r.Group != nil || r.Direct != nil || chatKey.Match(text) || r.Message == nil && !otherKey.Match(text)) {
			inChat = false // Otherwise, its messages would be disclosed to the previous conversation.
		}
		switch {
		case l.tooLong:
			return emit.skip(l.location(), ReasonInvalidRecord, fmt.Sprintf("The line is longer than %d bytes.", maxLineBytes))
		case err != nil && l.unterminated && !json.Valid(text):
			return emit.skip(l.location(), ReasonTruncated, "The file ends in the middle of a record.")
		case err != nil:
			return emit.skip(l.location(), ReasonInvalidRecord, fmt.Sprintf("The line is invalid: %v.", err))
		case r.Message != nil && !inChat:
			return emit.skip(l.location(), ReasonInvalidRecord, `The message does not follow a valid "group" or "direct" line.`)
		case r.Group != nil || r.Direct != nil:
			inChat = true
		}
		r.Location = l.location()
		if r.Message != nil {
			r.Location += ", message " + shorten(r.Message.SourceId, maxPersonNameChars)
		}
		return emit(r)
	})
}

func validateTimes(m *pb.ImportMessage) error {
	if err := conversation.ValidateImportedTimes(m); err != nil {
		return errors.New(entity.Public(err).Proto().GetDetail())
	}
	return nil
}

// A line is a line of a text file.
type line struct {
	number       int    // starts at 1
	text         []byte // without the line ending, and valid until the next line is read
	tooLong      bool   // whether text is only the first maxLineBytes
	crlf         bool   // whether the line ends with CR LF
	unterminated bool   // whether the file ends without a newline
}

func (l line) location() string { return "line " + strconv.Itoa(l.number) }

// eachLine calls visit for each line of the file, until it returns an error. Lines end with LF, CR LF, or only CR.
func (f textFile) eachLine(visit func(line) error) error {
	return f.read(func(r io.Reader) error {
		in := bufio.NewReaderSize(r, int(min(f.bytes*3+1, maxLineBytes))) // Decoding can triple the size.
		newline := byte('\n')
		head, _ := in.Peek(min(in.Size(), sniffBytes)) // ReadSlice returns the error of a failed read.
		if bytes.IndexByte(head, '\n') < 0 && bytes.IndexByte(head, '\r') >= 0 {
			newline = '\r'
		}
		for number := 1; ; number++ {
			text, err := in.ReadSlice(newline)
			l := line{number: number, text: bytes.TrimRight(text, "\r\n")}
			if errors.Is(err, bufio.ErrBufferFull) {
				l.text = bytes.Clone(text)
				l.tooLong = true
			}
			end := text
			for errors.Is(err, bufio.ErrBufferFull) {
				end, err = in.ReadSlice(newline)
			}
			l.crlf = bytes.HasSuffix(end, []byte("\r\n"))
			l.unterminated = errors.Is(err, io.EOF)
			if err != nil && !l.unterminated {
				return err
			}
			if len(text) == 0 {
				return nil
			}
			if err := visit(l); err != nil {
				return err
			}
		}
	})
}
