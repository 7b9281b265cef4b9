package config

// Merged describes a configuration that was put together from several files, such as the installed ones and
// those that a node has received. Sources.Data then has the merged settings.
type Merged interface {
	// Origin returns where a key of Sources.Data was set, as in "FILE:LINE".
	Origin(key string) string
	// Content returns the text that stands in for a file that a setting names, or false if the file counts.
	Content(file string) (text []byte, ok bool)
}

// KeyLines returns the line of each key in a configuration file. The sections of a list have keys such as
// "namespace[0]".
func KeyLines(text []byte) map[string]int { return keyLines(text) }

// MergedContent returns the text that stands in for a file that a setting names, or false if the file counts.
func (c *Config) MergedContent(file string) (text []byte, ok bool) {
	if c.merged == nil {
		return nil, false
	}
	return c.merged.Content(file)
}

// useOrigins replaces the lines of the merged settings, which are in no file, by their origins.
func (c *checker) useOrigins() {
	if c.merged == nil {
		return
	}
	for key := range c.sources {
		c.sources[key] = source{place: c.merged.Origin(key)}
	}
	for i, f := range c.faults {
		c.faults[i].Source = c.merged.Origin(f.Key)
	}
}
