module triggers {
    requires com.h2database;
    requires java.sql;

    exports triggers;
}
