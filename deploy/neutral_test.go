package deploy

import _ "github.com/ticketing-io/ticketing/internal/test/neutral" // the tests run shell scripts and compare file modes
