package features

import (
	"kith.example/loadtest"
	"kith.example/loadtest/result"
)

// A FilesReport holds the results of the files workload. Server usage includes the text messages. Values
// that were not measured are nil.
type FilesReport struct {
	Files          int64   `json:"files"`
	FileBytes      int64   `json:"file_bytes"`
	Rate           float64 `json:"rate"` // files per second
	BytesPerSecond float64 `json:"bytes_per_second"`

	UploadP50Ms    *float64 `json:"upload_p50_ms"`
	UploadP99Ms    *float64 `json:"upload_p99_ms"`
	DownloadP50Ms  *float64 `json:"download_p50_ms"`
	DownloadP99Ms  *float64 `json:"download_p99_ms"`
	TextP50Ms      *float64 `json:"text_p50_ms"` // text delivery latency during transfers
	TextP99Ms      *float64 `json:"text_p99_ms"`
	QuietTextP50Ms *float64 `json:"quiet_text_p50_ms"` // text delivery latency without transfers
	QuietTextP99Ms *float64 `json:"quiet_text_p99_ms"`

	CPUPerFile *float64 `json:"server_cpu_ms_per_file"`
	QuietRSS   *uint64  `json:"server_quiet_rss_bytes"`
	PeakRSS    *uint64  `json:"server_peak_rss_bytes"`
}

func newFilesReport(quiet, busy *round, fileBytes int64) *FilesReport {
	r := &FilesReport{Files: busy.download.TotalCount(), FileBytes: fileBytes}
	r.Rate = float64(r.Files) / busy.took.Seconds()
	r.BytesPerSecond = r.Rate * float64(fileBytes)
	r.UploadP50Ms, r.UploadP99Ms = loadtest.Quantiles(busy.upload)
	r.DownloadP50Ms, r.DownloadP99Ms = loadtest.Quantiles(busy.download)
	r.TextP50Ms, r.TextP99Ms = loadtest.Quantiles(busy.text)
	r.QuietTextP50Ms, r.QuietTextP99Ms = loadtest.Quantiles(quiet.text)
	if busy.after.CPU > 0 && r.Files > 0 {
		r.CPUPerFile = new(loadtest.Micros(busy.after.CPU-busy.before.CPU) / 1e3 / float64(r.Files))
		r.QuietRSS = new(busy.before.RSS)
		r.PeakRSS = new(max(busy.peakRSS, busy.after.RSS))
	}
	return r
}

// Checked implements loadtest.Details.
func (*FilesReport) Checked() string {
	return "Every file was downloaded and matched its upload."
}

// Figures implements loadtest.Details.
func (r *FilesReport) Figures(all *result.Figures) {
	all.Row("files", result.Count("files", "", r.Files), result.Fact("file_size", "size", float64(r.FileBytes), result.Bytes))
	all.Row("throughput", result.Gain("rate", "files", r.Rate, result.PerSecond).AsHeadline("files"),
		result.Gain("throughput", "in each direction", r.BytesPerSecond, result.BytesPerSecond).AsHeadline("transfer rate in each direction"))
	perFile := result.Known(r.CPUPerFile)
	all.Row("server CPU", result.Cost("cpu_per_file", "per file", perFile, result.Milliseconds).AsHeadline("server CPU per file"),
		result.Cost("cpu_per_mib", "per MiB", perFile*(1<<20)/float64(r.FileBytes), result.Milliseconds))
	all.Row("server memory", result.Cost("quiet_memory", "baseline", result.Known(r.QuietRSS), result.Bytes),
		result.Cost("memory", "peak", result.Known(r.PeakRSS), result.Bytes))
}
