package harbor

import org.jetbrains.exposed.v1.core.Table
import org.jetbrains.exposed.v1.jdbc.Database
import org.jetbrains.exposed.v1.jdbc.SchemaUtils
import org.jetbrains.exposed.v1.jdbc.insert
import org.jetbrains.exposed.v1.jdbc.selectAll
import org.jetbrains.exposed.v1.jdbc.transactions.transaction
import org.jetbrains.exposed.v1.jdbc.upsert
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Test

class ExposedTest {
    object Boats : Table() {
        val id = integer("id").autoIncrement()
        val name = varchar("name", 100)
        override val primaryKey = PrimaryKey(id)
    }

    private fun writesAndReads(database: Database) = transaction(database) {
        SchemaUtils.create(Boats)
        val first = Boats.insert { it[name] = "Ada" }[Boats.id]
        Boats.upsert { it[id] = first; it[name] = "Bea" }
        assertEquals("Bea", Boats.selectAll().single()[Boats.name])
    }

    @Test
    fun urlHasDialectOfH2() {
        val url = "jdbc:flotilla:mem:exposed"
        val database = Database.connect(url, driver = "org.flotilladb.Driver")
        writesAndReads(database)
    }

    @Test
    fun dataSourceHasDialectOfH2() {
        writesAndReads(Database.connect(org.flotilladb.FlotillaDataSource("jdbc:flotilla:mem:source", "", "")))
    }
}
