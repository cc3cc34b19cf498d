module harbor {
    requires java.sql;
}
