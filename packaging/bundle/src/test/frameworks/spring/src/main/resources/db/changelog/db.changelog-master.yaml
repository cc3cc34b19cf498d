databaseChangeLog:
  - changeSet:
      id: libraries
      author: harbor
      changes:
        - sqlFile: {path: org/springframework/batch/core/schema-h2.sql}
        - sqlFile: {path: org/quartz/impl/jdbcjobstore/tables_h2.sql}
        - sqlFile: {path: org/springframework/session/jdbc/schema-h2.sql}
        - sqlFile: {path: org/springframework/integration/jdbc/schema-h2.sql}
        - sqlFile: {path: schema.sql}
