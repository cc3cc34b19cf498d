--liquibase formatted sql
--changeset harbor:1 dbms:h2
CREATE TABLE berth (id INT);
