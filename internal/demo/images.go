package demo

import (
	"bytes"
	"context"
	"fmt"
	"image"
	"image/color"
	"image/jpeg"
	"math"
	"sync"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
)

// scenes maps the image names used in scripts to JPEG generators. Each image is rendered once, on first
// use.
var scenes = map[string]func() ([]byte, error){
	"painted": landscape{[3]rgb{{46, 58, 120}, {222, 108, 124}, {255, 184, 108}}, rgb{104, 72, 116}, rgb{48, 42, 82}, rgb{18, 44, 84}, 0.95, 0.48, 0}.file(),
	"dawn": landscape{
		[3]rgb{{112, 146, 186}, {226, 196, 190}, {255, 222, 170}},
		rgb{134, 146, 172}, rgb{78, 96, 124}, rgb{60, 96, 128}, 0.45, 0.44, 1.1,
	}.file(),
	"noon": landscape{
		[3]rgb{{78, 152, 208}, {150, 204, 230}, {218, 238, 238}},
		rgb{118, 170, 152}, rgb{54, 122, 88}, rgb{16, 132, 142}, 1.2, 0.14, 0.25,
	}.file(),
	"mist": landscape{
		[3]rgb{{190, 208, 208}, {222, 230, 220}, {242, 238, 218}},
		rgb{146, 172, 158}, rgb{62, 104, 88}, rgb{92, 128, 122}, 0.3, 0.2, 0.7,
	}.file(),
	"night": landscape{[3]rgb{{10, 16, 44}, {30, 42, 88}, {86, 76, 120}}, rgb{30, 36, 72}, rgb{14, 18, 42}, rgb{6, 14, 36}, 0.5, 0.2, 1.35}.file(),
	"amber": landscape{
		[3]rgb{{226, 140, 92}, {248, 186, 112}, {255, 226, 156}},
		rgb{190, 110, 98}, rgb{116, 62, 72}, rgb{104, 66, 78}, 1.1, 0.36, 0.45,
	}.file(),
}

func requireScene(l line, name string) error {
	if scenes[name] == nil {
		return l.errorf("unknown scene %q; see images.go", name)
	}
	return nil
}

// upload renders a scene and uploads it as resident p.
func (t *Town) upload(ctx context.Context, p *resident, scene string) (*pb.Media, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	token, err := t.tokenOf(p)
	if err != nil {
		return nil, err
	}
	file, err := scenes[scene]()
	if err != nil {
		return nil, err
	}
	ref, err := client.Upload(ctx, t.HTTP, token, scene+".jpg", int64(len(file)), bytes.NewReader(file))
	if err != nil {
		return nil, fmt.Errorf("upload image as %s: %w", p.ID, err)
	}
	return &pb.Media{Ref: ref}, nil
}

// landscape is a generated image of the sun or moon over hills and the sea.
type landscape struct {
	sky               [3]rgb // gradient, top to bottom
	far, near, sea    rgb
	sunX, sunY, hills float64 // hills is the x position of the nearest hill
}

func (l landscape) file() func() ([]byte, error) {
	return sync.OnceValues(func() ([]byte, error) {
		img := image.NewRGBA(image.Rect(0, 0, photoWidth, photoHeight))
		for column := range photoWidth {
			l.paintColumn(img, column)
		}
		var file bytes.Buffer
		err := jpeg.Encode(&file, img, &jpeg.Options{Quality: 90})
		return file.Bytes(), err
	})
}

// horizon is the y position where the sea starts. Coordinates are fractions of the image height.
const horizon = 0.6

// paintColumn draws one pixel column: the sky and hills, then their reflection in the sea.
func (l landscape) paintColumn(img *image.RGBA, column int) {
	const edge = photoHeight / 2 // Outlines are two pixels wide.
	x := float64(column) / photoHeight
	hill := func(at, height, steep float64) float64 { return height * math.Exp(-steep*(x-at)*(x-at)) }
	far := horizon - hill(l.hills+0.3, 0.17, 9) - hill(1.45-l.hills, 0.07, 30) + 0.005*math.Sin(31*x) + 0.008
	near := horizon - hill(l.hills, 0.22, 12) + 0.004*math.Sin(47*x) + 0.008
	var above [photoHeight]rgb
	for row := range photoHeight {
		y := float64(row) / photoHeight
		var c rgb
		if depth := y - horizon; depth > 0 { // Waves grow toward the viewer.
			wave := math.Sin(70*math.Log(depth+0.06)+2*math.Sin(9*x+40*y)) * (0.004 + 0.12*depth)
			c = above[int(min(horizon-0.8*depth+wave, horizon-0.002)*photoHeight)].mix(l.sea, 0.25+1.4*depth)
		} else {
			fromSun := math.Sqrt((x-l.sunX)*(x-l.sunX) + (y-l.sunY)*(y-l.sunY))
			c = l.sky[0].mix(l.sky[1], y/0.4).mix(l.sky[2], (y-0.36)/0.24)
			c = c.mix(rgb{255, 232, 190}, 0.8*math.Exp(-9*fromSun)).mix(rgb{255, 246, 222}, (0.055-fromSun)*edge)
			c = c.mix(l.far, (y-far)*edge).mix(l.near, (y-near)*edge)
			above[row] = c
		}
		img.SetRGBA(column, row, color.RGBA{uint8(c[0]), uint8(c[1]), uint8(c[2]), 255})
	}
}

// rgb is a color with components from 0 to 255.
type rgb [3]float64

// mix interpolates linearly from r to other. share is clamped to [0, 1].
func (r rgb) mix(other rgb, share float64) rgb {
	for i := range r {
		r[i] += (other[i] - r[i]) * min(max(share, 0), 1)
	}
	return r
}
