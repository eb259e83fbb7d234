package loadtest

// A FilesReport is the result of a load with files. Each file was uploaded, sent, fetched and compared: any
// fault ends the load. The server's usage includes that of the texts. Values that were not measured are null.
type FilesReport struct {
	Files          int64   `json:"files"`
	FileBytes      int64   `json:"file_bytes"`
	Rate           float64 `json:"rate"` // files per second
	BytesPerSecond float64 `json:"bytes_per_second"`

	UploadP50Ms    *float64 `json:"upload_p50_ms"`
	UploadP99Ms    *float64 `json:"upload_p99_ms"`
	DownloadP50Ms  *float64 `json:"download_p50_ms"`
	DownloadP99Ms  *float64 `json:"download_p99_ms"`
	TextP50Ms      *float64 `json:"text_p50_ms"` // until a text is delivered, among the files
	TextP99Ms      *float64 `json:"text_p99_ms"`
	QuietTextP50Ms *float64 `json:"quiet_text_p50_ms"` // without them
	QuietTextP99Ms *float64 `json:"quiet_text_p99_ms"`

	CPUPerFile *float64 `json:"server_cpu_ms_per_file"`
	QuietRSS   *uint64  `json:"server_quiet_rss_bytes"`
	PeakRSS    *uint64  `json:"server_peak_rss_bytes"`
}

func newFilesReport(quiet, busy *round, fileBytes int64) *FilesReport {
	r := &FilesReport{Files: busy.download.TotalCount(), FileBytes: fileBytes}
	r.Rate = float64(r.Files) / busy.took.Seconds()
	r.BytesPerSecond = r.Rate * float64(fileBytes)
	r.UploadP50Ms, r.UploadP99Ms = quantiles(busy.upload)
	r.DownloadP50Ms, r.DownloadP99Ms = quantiles(busy.download)
	r.TextP50Ms, r.TextP99Ms = quantiles(busy.text)
	r.QuietTextP50Ms, r.QuietTextP99Ms = quantiles(quiet.text)
	if busy.after.CPU > 0 && r.Files > 0 {
		r.CPUPerFile = new(micros(busy.after.CPU-busy.before.CPU) / 1e3 / float64(r.Files))
		r.QuietRSS, r.PeakRSS = new(busy.before.RSS), new(max(busy.peakRSS, busy.after.RSS))
	}
	return r
}

// rows adds the lines for people.
func (r *FilesReport) rows(row func(name, format string, args ...any)) {
	const mib = 1 << 20
	row("files", "%d of %d bytes, each fetched and compared", r.Files, r.FileBytes)
	row("rate", "%.1f files/s, %.1f MiB/s in each direction", r.Rate, r.BytesPerSecond/mib)
	times := func(name string, p50, p99 *float64) {
		if p50 != nil {
			row(name, "%.2f ms (median), %.2f ms (99 %%)", *p50, *p99)
		}
	}
	times("uploaded after", r.UploadP50Ms, r.UploadP99Ms)
	times("fetched after", r.DownloadP50Ms, r.DownloadP99Ms)
	times("texts without files", r.QuietTextP50Ms, r.QuietTextP99Ms)
	times("texts among files", r.TextP50Ms, r.TextP99Ms)
	if r.CPUPerFile != nil {
		row("server CPU", "%.2f ms a file, %.2f ms a MiB", *r.CPUPerFile, *r.CPUPerFile*mib/float64(r.FileBytes))
		row("server memory", "%.1f MiB before, %.1f MiB at most", float64(*r.QuietRSS)/mib, float64(*r.PeakRSS)/mib)
	}
}
