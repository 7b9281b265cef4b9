package cases;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;

/** Its ID is given, so Hibernate keeps a new row until the flush. */
@Entity
@Table(name = "case_rows")
class Row {
    @Id
    private String name;

    Row() {
    }

    Row(String name) {
        this.name = name;
    }
}
