package cli

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"kith.example/internal/chatexport"
	"kith.example/internal/importer"
)

// importLogEvery is the interval between progress lines if the output is not a terminal.
const importLogEvery = 10 * time.Second

// An importProgress shows a status line on a terminal, and prints plain lines otherwise.
type importProgress struct {
	progress
	export   *chatexport.Export
	terminal bool
	next     time.Time // when the next update is due
}

func newImportProgress(out io.Writer, export *chatexport.Export) *importProgress {
	p := &importProgress{progress: progress{out: out}, export: export, terminal: onTerminal(out)}
	if !p.terminal {
		p.next = time.Now().Add(importLogEvery)
	}
	return p
}

func (p *importProgress) show(s *importer.Summary) {
	if time.Now().Before(p.next) {
		return
	}
	done, total := p.export.Progress()
	line := fmt.Sprintf("%d%% of the export read, %d messages, %d files", 100*done/max(total, 1), s.Messages, s.Files)
	if p.terminal {
		p.progress.show("%s", line)
		p.next = time.Now().Add(progressEvery)
		return
	}
	fmt.Fprintln(p.out, line)
	p.next = time.Now().Add(importLogEvery)
}

// print prints the result of an import or a dry run.
func (c *ImportCmd) print(to io.Writer, s *importer.Summary) error {
	if c.JSON {
		return printJSON(to, s)
	}
	out := bufio.NewWriter(to) // Flush returns the first error of any write.
	if c.DryRun {
		printImportPlan(out, s)
	} else {
		printImportedChats(out, s)
	}
	if len(s.Reasons) > 0 {
		fmt.Fprintln(out)
		_ = printTable(out, s.Reasons, "", "ISSUE\tCOUNT\tREASON\tFIRST", func(r *importer.Reason) []string { // See Flush.
			where := strings.Trim(r.First.Chat+", "+r.First.Location, ", ")
			first := strings.TrimPrefix(where+": "+r.First.Detail, ": ")
			return []string{string(r.First.Kind), strconv.Itoa(r.Count), importCell(r.First.Reason), importCell(first)}
		})
		if c.Report == "" {
			fmt.Fprintln(out, "To list every issue, pass --report FILE.")
		}
	}
	size := sizeText(s.FileBytes)
	if c.DryRun {
		fmt.Fprintf(out, "\nDry run, nothing was imported. Messages: %d. Files: %d (%s). Users: %d.\n", s.Messages, s.Files, size, s.Users)
	} else {
		fmt.Fprintf(out, "\nMessages imported: %d. Already imported: %d. Files uploaded: %d (%s). Users created: %d.\n",
			s.Imported, s.Duplicates, s.Files, size, s.Users)
		if s.Duplicates > 0 {
			fmt.Fprintln(out, "Messages that were already imported keep their authors and files. To redo a group, delete it and pass --recreate.")
		}
	}
	return out.Flush()
}

func printImportPlan(out *bufio.Writer, s *importer.Summary) {
	_ = printTable(out, s.Chats, "no chats", "CHAT\tTYPE\tMESSAGES", func(c *importer.Chat) []string { // The caller's Flush fails too.
		messages := strconv.Itoa(c.Messages)
		if c.IsSkipped() {
			messages += " (skipped)"
		}
		return []string{importCell(c.Name), c.Type, messages}
	})
	fmt.Fprintln(out)
	_ = printTable(out, s.Authors, "no authors", "AUTHOR\tID\tUSER\tMESSAGES", func(a *importer.Author) []string { // The caller's Flush fails too.
		return []string{importCell(a.Name), importCell(a.SourceID), importCell(a.UserID), strconv.Itoa(a.Messages)}
	})
}

func printImportedChats(out *bufio.Writer, s *importer.Summary) {
	const head = "CHAT\tTYPE\tCONVERSATION\tIMPORTED\tALREADY IMPORTED\tSTATUS"
	_ = printTable(out, s.Chats, "no chats", head, func(c *importer.Chat) []string { // The caller's Flush fails too.
		id := "-"
		if c.ConversationID != 0 {
			id = strconv.FormatUint(c.ConversationID, 10)
		}
		status := "existed"
		switch {
		case c.IsSkipped():
			status = "skipped: " + c.Error
		case c.Error != "":
			status = "failed: " + c.Error
		case !c.Finished:
			status = "incomplete"
		case c.Created:
			status = "created"
		}
		return []string{importCell(c.Name), c.Type, id, strconv.Itoa(c.Imported), strconv.Itoa(c.Duplicates), status}
	})
}

// importCell makes text from an export safe for a cell of a table on a terminal.
func importCell(text string) string {
	return cmp.Or(printable(text), "-")
}
