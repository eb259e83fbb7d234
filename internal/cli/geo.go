package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"

	"kith.example/geo"
	"kith.example/internal/config"
)

// GeoCmd groups the area map commands.
type GeoCmd struct {
	Areas GeoAreasCmd `cmd:"" help:"Build or validate an area map from census data."`
}

// GeoAreasCmd builds or validates an area map from census data.
type GeoAreasCmd struct {
	Census string `arg:"" type:"existingfile" help:"Census file with a population, latitude and longitude on each line."`
	Map    string `arg:"" optional:"" help:"Map file to write, or to validate with --check."`
	Square uint   `xor:"lines" placeholder:"METERS" help:"Treat each line as the center of a grid square whose longer side has this length. Default: 1000."`
	Towns  bool   `xor:"lines" help:"Treat each line as a town whose population is spread around its center."`
	Check  bool   `help:"Validate the map against the census instead of writing it. Uses the built-in map if no file is given."`
	JSON   bool   `name:"json" help:"Print the result as one line of JSON."`
}

// Grid square sizes in meters. Most censuses use usualSquare. Above maxSquare, the data is too coarse to
// subdivide districts.
const usualSquare, maxSquare = 1000, 5000

// Help returns the detailed help for `kith geo areas`.
func (GeoAreasCmd) Help() string {
	return "Examples:\n\n  kith geo areas grid.csv ours.areas\n  kith geo areas fine.csv ours.areas --square 100\n" +
		"  kith geo areas grid.csv ours.areas --check\n\n" +
		"People nearby shows a user's area instead of their exact location. For privacy, every area smaller than a " +
		"district (250 km²) must have at least 1,000 residents. The built-in map estimates population from a list of " +
		"towns; census data is more accurate.\n\n" +
		"A grid square counts toward an area only if it fits entirely inside the area in any orientation. A 1 km grid " +
		"therefore yields areas of 5 or 36 km² at best, even in cities, while a 100 m grid can yield the smallest " +
		"areas. Districts without census data are left unchanged.\n\n" +
		"To use the map, set areas = \"ours.areas\" in the tenant's configuration."
}

// Run implements `kith geo areas`.
func (c *GeoAreasCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *GeoAreasCmd) Execute(out io.Writer) error {
	if c.Map == "" && !c.Check {
		return fmt.Errorf("specify an output file for the map, or use --check")
	}
	if c.Square > maxSquare {
		return fmt.Errorf("--square is %d; it must be at most %d", c.Square, maxSquare)
	}
	census, err := c.read()
	if err != nil {
		return fmt.Errorf("%s: %w", c.Census, err)
	}
	var areas *geo.Map
	if !c.Check {
		areas = census.Divide(geo.World())
	} else if areas, err = config.ReadAreas(c.Map); err != nil {
		return err
	}
	survey, err := census.Survey(areas)
	if err != nil {
		return fmt.Errorf("the map fails the minimum population check: %w", err)
	}
	if !c.Check {
		if err := os.WriteFile(c.Map, areas.Bytes(), 0o644); err != nil {
			return err
		}
	}
	if c.JSON {
		return printJSON(out, survey)
	}
	fmt.Fprintf(out, "%-10s %10s %10s %14s\n", "resolution", "km²", "areas", "people")
	for _, size := range survey {
		fmt.Fprintf(out, "%-10d %10.1f %10d %14.0f\n", size.Resolution, size.SquareKm, size.Areas, size.People)
	}
	_, err = fmt.Fprintf(out, "At least %d people live in each area that is smaller than a district.\n", geo.MinResidents)
	return err
}

func (c *GeoAreasCmd) read() (*geo.Census, error) {
	f, err := os.Open(c.Census)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	side := float64(cmp.Or(c.Square, usualSquare))
	if c.Towns {
		side = geo.Towns
	}
	census, err := geo.ReadCensus(f, side)
	if err != nil {
		return nil, err
	}
	if err = census.Validate(); err != nil && !errors.Is(err, geo.ErrEmptyCensus) && !c.Towns {
		err = fmt.Errorf("%w; use --towns if each line is a town, or --square for a coarser grid", err)
	}
	return census, err
}
